package table

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

func cutLines(text *bufio.Reader) func() (Value, error) {
	number := 0
	return func() (Value, error) {
		line, err := text.ReadBytes('\n')
		if len(line) == 0 {
			return Value{}, err
		}
		number++
		return Value{Text: bytes.TrimSpace(line), Number: number, IsLine: true}, nil
	}
}

func scanLines(text string, o Options) (*Table, error) {
	if o.TypeColumn == "" {
		o.Type = "row"
	}
	return decided(ScanJSON(func() (io.Reader, error) { return strings.NewReader(text), nil }, cutLines, o))
}

func TestRecordsBecomeEvents(t *testing.T) {
	t.Parallel()
	const exact = `{"z":12345678901234567890123,"a":[70.50,1E400,-0],"s":"<\u00e4\ud83d\\","":{},"t":"13.10.2011","n":"007"}`
	for _, test := range []struct {
		text         string
		with         Options
		member, want string
	}{
		{exact, Options{}, "data", exact},
		{exact, Options{TimeColumn: "t", Zone: "UTC", Nulls: []string{"?"}}, "data", exact},
		{"{ \"a\" :\t\"x y\" }\n\n{}", Options{}, "data", `{"a":"x y"} {}`},
		{`{"a":1.10,"b":{"a":2},"c":[{"a":true}],"d":"x"}`, Options{Strings: []string{"a", "c[*].a", "d", "absent"}}, "data", `{"a":"1.10","b":{"a":2},"c":[{"a":"true"}],"d":"x"}`},
		{`{"-":"-","b":["-",-999,""]}`, Options{Nulls: []string{"-", "-999"}}, "data", `{"-":null,"b":[null,null,""]}`},
		{"{}\n\n7\n{\"a\":}", Options{}, "data", `{} bad: line 3 is not a JSON object bad: line 4: invalid character`},

		{`{"login":"x","actor":{"login":"\u00e4"}}` + "\n" + `{"actor.login":7}` + "\n{}", Options{SubjectColumn: "actor.login"}, "subject", `"ä" "7" `},
		{`{"id":9007199254740993}` + "\n" + `{"id":{}}`, Options{IDColumn: "id"}, "id", `"9007199254740993" bad: line 2 has "" in column "id"`},
		{`{"a":{"id":1}}`, Options{IDColumn: "id"}, "id", `error: --id-column "id": no record has such a column, only ["a.id"]`},
		{`{"a":[{"id":1}]}`, Options{IDColumn: "a[*].id"}, "id", `error: --id-column "a[*].id": an attribute cannot come from an array`},
		{`{"a":{"k":"push"}}`, Options{TypeColumn: "a.k", StreamColumn: "a.k", Stream: "s/"}, "edristream", `"s/push"`},

		{`{"t":"2011-10-11T13:45:40.5+02:00"}`, Options{TimeColumn: "t"}, "time", `"2011-10-11T11:45:40.5Z"`},
		{`{"t":"2011-10-11 13:45:40"}`, Options{TimeColumn: "t"}, "time", `error: column "t": line 1 has "2011-10-11 13:45:40", which has no offset`},
		{`{"t":"2011-10-11"}`, Options{TimeColumn: "t"}, "time", `error: column "t": line 1 has "2011-10-11", which has no offset`},
		{`{"t":1.3183335405e+09}`, Options{TimeColumn: "t", TimeUnit: "s"}, "time", `"2011-10-11T11:45:40.5Z"`},
		{`{"t":1318333540123456789}`, Options{TimeColumn: "t", TimeUnit: "ns"}, "time", `"2011-10-11T11:45:40.123456789Z"`},
		{`{"d":20111011,"t":"13:45"}`, Options{DateColumn: "d", TimeColumn: "t", Zone: "UTC"}, "time", `"2011-10-11T13:45:00Z"`},
	} {
		table, err := scanLines(test.text, test.with)
		if got := membersOf(t, test.text, table, err, test.member); !strings.HasPrefix(got, test.want) {
			t.Errorf("%s gives %s, want %s", test.text, got, test.want)
		}
	}
}

func TestAFieldWithTwoTypesInEventsOfOneTypeWarns(t *testing.T) {
	t.Parallel()
	const text = `{"k":"a","u":{"zip":10115},"pair":[1,"x"],"no":null}` + "\n" + `{"k":"b","u":{"zip":"01067"}}`
	table, _ := scanLines(text, Options{})
	if got := messages(table); len(table.Warnings) != 1 || !strings.Contains(got, `"u.zip" has the number 10115 in line 1, but the string "01067" in line 2`) {
		t.Errorf("the warnings are %s", got)
	}
	if got := fmt.Sprint(table.Columns()); got != "[{k string } {u.zip number line 2 has a string} {pair[*] number line 1 has a string} {no string }]" {
		t.Errorf("the columns are %s", got)
	}
	for _, o := range []Options{{Strings: []string{"u.zip"}}, {TypeColumn: "k"}} {
		if table, _ := scanLines(text, o); table.Warnings != nil {
			t.Errorf("%+v warns: %s", o, messages(table))
		}
	}
}

func TestFlagsThatMayMissTheirAimWarn(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		with Options
		want string
	}{
		{Options{Strings: []string{"Zip"}}, `--string "Zip" changes nothing`},
		{Options{Strings: []string{"zip"}}, ""},
		{Options{TimeColumn: "day", Zone: "UTC"}, ""},
		{Options{TimeColumn: "at"}, ""},
	} {
		table, err := scanLines(`{"zip":10115,"day":"2025-03-01","at":"2025-03-01T00:00:00Z"}`, test.with)
		if err != nil {
			t.Fatal(err)
		}
		if got := messages(table); !strings.Contains(got, test.want) || (table.Warnings == nil) != (test.want == "") {
			t.Errorf("%+v warns %q, want %q", test.with, got, test.want)
		}
	}
}

func FuzzWalkFindsTheScalarsThatEncodingJSONFinds(f *testing.F) {
	f.Add(`{"a":[1,{"b\"":"}\\"},[],{}],"c":{"d":null,"e":-1e5},"f":true}`)
	f.Fuzz(func(t *testing.T, text string) {
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(text)) != nil {
			return
		}
		var got, want []string
		walk(compact.Bytes(), func(s scalar) {
			if !json.Valid(s.json) || !bytes.HasPrefix(compact.Bytes()[s.offset:], s.json) {
				t.Errorf("%s at %d", s.json, s.offset)
			}
			if s.kind() == typeNumber {
				got = append(got, s.cell())
			}
		})
		tokens := json.NewDecoder(&compact)
		tokens.UseNumber()
		for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
			if number, ok := token.(json.Number); ok {
				want = append(want, number.String())
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
