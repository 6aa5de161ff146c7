package importer

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"
)

func gzipped(t *testing.T, s string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := io.WriteString(w, s); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func zstandard(t *testing.T, s string) string {
	t.Helper()
	w, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(w.EncodeAll([]byte(s), nil))
}

// skippable is a frame of zstd without content.
const skippable = "\x5e" + magicSkippable + "\x02\x00\x00\x00.."

// wide is s in UTF-16, the byte at low being the lower one of two.
func wide(s string, low int) string {
	var b []byte
	for _, c := range utf16.Encode([]rune(s)) {
		two := [2]byte{byte(c >> 8), byte(c >> 8)}
		two[low] = byte(c)
		b = append(b, two[:]...)
	}
	return string(b)
}

// unitsIn returns the units of an input, and the error that ends it.
func unitsIn(t *testing.T, in string) (got []string, lines bool, err error) {
	t.Helper()
	im := &Import{in: &input{path: "-", reader: strings.NewReader(in), size: int64(len(in))}}
	u, unit, err := im.units(t.Context())
	if err != nil {
		return nil, false, err
	}
	lines = unit == "line"
	for {
		unit, err := u.next()
		if errors.Is(err, io.EOF) {
			return got, lines, nil
		}
		if err != nil {
			return got, lines, err
		}
		got = append(got, string(unit))
		if n := u.place().number; n != uint64(len(got)) {
			t.Errorf("unit %d has the number %d", len(got), n)
		}
	}
}

func TestInputsAreReadHoweverTheyAreSaved(t *testing.T) {
	t.Parallel()
	const lines = "{\"a\":\"€𝄞\"}\r\n\n{\"b\":1}\n"
	wantLines := []string{`{"a":"€𝄞"}`, "", `{"b":1}`}
	two := []string{`{"a":1}`, `{"b":[2]}`}
	for name, test := range map[string]struct {
		in    string
		want  []string
		lines bool
	}{
		"lines":                  {lines, wantLines, true},
		"byte-order mark":        {"\ufeff" + lines, wantLines, true},
		"UTF-16":                 {wide("\ufeff"+lines, 0), wantLines, true},
		"UTF-16, big-endian":     {wide("\ufeff"+lines, 1), wantLines, true},
		"gzip":                   {gzipped(t, lines), wantLines, true},
		"gzip, twice":            {gzipped(t, lines[:len(lines)-8]) + gzipped(t, lines[len(lines)-8:]), wantLines, true},
		"gzip, first is empty":   {gzipped(t, "") + gzipped(t, lines), wantLines, true},
		"zstd, skippable frames": {skippable + zstandard(t, lines[:5]) + skippable + zstandard(t, lines[5:]) + skippable, wantLines, true},
		"zstd, window of 2 GiB":  {magicZstd + "\x00\xa8\x19\x00\x00{}\n", []string{"{}"}, true},
		"zstd of UTF-16":         {zstandard(t, wide("\ufeff"+lines, 0)), wantLines, true},
		"empty":                  {"", nil, true},
		"one byte":               {"\n", []string{""}, true},
		"export":                 {"[\n{\"a\":1},\n{\"b\":[2]}\n]\n", two, false},
		"empty export":           {"[]\n", nil, false},
		"batch":                  {`[{"a":1},{"b":[2]}]`, two, false},
		"batches":                {"[{\"a\":1}]\n[]\n[{\"b\":[2]}]", two, false},
		"over several lines":     {"{\n \"a\": 1\n}\n{\n \"b\": 2\n}", []string{"{\n \"a\": 1\n}", "{\n \"b\": 2\n}"}, false},
		"lines that end in CR":   {"{\"a\":1}\r{\"b\":[2]}\r", two, false},
		"first line is cut off":  {"{\"a\":1\n{\"b\":[2]}\n", []string{`{"a":1`, `{"b":[2]}`}, true},
		"first line is no JSON":  {"a, b\n{\"a\":1}\n", []string{"a, b", `{"a":1}`}, true},
		"no JSON at all":         {"a\nb\n", []string{"a", "b"}, true},
	} {
		got, isLines, err := unitsIn(t, test.in)
		if err != nil || !slices.Equal(got, test.want) || isLines != test.lines {
			t.Errorf("%s: got %q, lines %v, %v", name, got, isLines, err)
		}
	}
}

func TestInputsThatAreNoEventsSayWhatTheyAre(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ in, want string }{
		"commas":                   {"id,total\n1,7\n", "CSV"},
		"semicolons":               {"\ufeffid;total\r\n1;7,5\r\n2;\"8;\n9\"\r\n", "CSV"},
		"tabs in UTF-16":           {wide("\ufeffid\ttotal\n1\t7\n", 0), "CSV"},
		"packed table":             {gzipped(t, "id,total\n1,7\n"), "CSV"},
		"UTF-16 without mark":      {wide("{}\n", 0), "line 1 has a NUL byte"},
		"Windows-1252":             {"{}\n{\"a\":\"\xe4\"}\n", "line 2 is not UTF-8"},
		"Windows-1252 in an array": {"[{},\n{\"a\":\"\xe4\"}]", "line 2 is not UTF-8"},
		"spreadsheet":              {"PK\x03\x04....", "zip"},
		"xz":                       {"\xfd7zXZ\x00..", "xz"},
		"lz4":                      {"\x04\x22\x4d\x18...", "lz4"},
		"tar":                      {gzipped(t, "x"+strings.Repeat("\x00", 256)+"ustar\x0000"), "tar -xOf"},
		"data behind gzip":         {gzipped(t, "{}\n") + "{}\n", "unpack input"},
		"damaged gzip":             {"\x1f\x8b......", "unpack input"},
		"cut gzip":                 {gzipped(t, "{}\n")[:14], "unexpected EOF"},
		"array cut off":            {`[{"a":1},`, "unexpected"},
		"mistake in array":         {`[{"a":1} {"a":1}]`, "nor can anything after it"},
		"after the array":          {`[{"a":1}] {}`, "unexpected { after an array"},
		"long value":               {`[{"a":1},"` + strings.Repeat("x", maxUnitBytes+2*readAhead) + `"]`, "longer than"},
	} {
		if got, _, err := unitsIn(t, test.in); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, test.want)
		}
	}
}
