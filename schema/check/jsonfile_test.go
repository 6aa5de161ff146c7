package check

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestAJSONFileIsReadAsJSON(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("n", 1100)
	value := "{\"" + long + "\"\n:[\"\\ud83d\\udc4d\",\"a\u0085b\u2028 c\u007f\",\"\\/\",1E+2]}"
	text := "\t{\"set\":\"a\",\r\n\t\"types\":{\"b\":{\"data\":{\"const\":" + value + "}}}}"
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for name, text := range map[string]string{"plain": text, "byte order mark": "\ufeff" + text, "UTF-16": string(wide)} {
		f, err := Parse("stdin", []byte(text))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		exported, err := f.YAML()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range []*File{f, parse(t, string(exported))} {
			if err := f.Types[0].CheckData("", []byte(value)); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestMistakesInAJSONFileHaveTheirLines(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"{\"set\":\"a\",\n\"types\":{\"b\":{\"data\":{\"anyOf\":[\n{\"title\":\"}\"},\n{\n\"type\": 1}]}}}}": "types.json:5: /types/b/data/anyOf/1/type must be",
		"\n{\"types\":{}}":                "types.json:2: /set is no name",
		"{\"set\":\"a\",\n\"set\":\"b\"}": `types.json:2: JSON at byte 18: an object has the name "set" twice`,
		"{\"set\":\"a\"\n\"types\":{}}":   "types.json:2: JSON at byte 11: a comma or } is missing",
	} {
		if _, err := Parse("types.json", []byte(text)); !strings.Contains(errorText(err), want) {
			t.Errorf("got error %v, want %q in it", err, want)
		}
	}
	if _, err := Parse("types.json", []byte("{set: a,} # YAML")); err != nil {
		t.Error(err)
	}
}
