package payload

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/edri-io/edri/internal/base/slow"
)

// inUTF16 is text as Windows programs write it.
func inUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestTypedData(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const object = `{"total":7,"currency":"€","by":"🙂"}`
	for name, c := range map[string]struct{ data, declared, want, typ, refused string }{
		"json":               {object, "", object, "application/json", ""},
		"a number":           {"7", "", "7", "application/json", ""},
		"a mark":             {"\xef\xbb\xbf" + object, "", object, "application/json", ""},
		"utf-16":             {inUTF16(binary.LittleEndian, object), "", object, "application/json", ""},
		"utf-16, big endian": {inUTF16(binary.BigEndian, object), "", object, "application/json", ""},
		"declared":           {inUTF16(binary.LittleEndian, object), "application/json", object, "application/json", ""},
		"text in utf-16":     {inUTF16(binary.LittleEndian, "hello"), "", "hello", "text/plain", ""},
		"kept as declared":   {"\xef\xbb\xbfa,b", "text/csv", "\xef\xbb\xbfa,b", "text/csv", ""},
		"binary":             {"\xff\xfe\x00\x00\x01\x00", "", "\xff\xfe\x00\x00\x01\x00", "application/octet-stream", ""},
		"half a surrogate":   {"\xff\xfe\x00\xd8", "", "\xff\xfe\x00\xd8", "application/octet-stream", ""},
		"a log line":         {"[INFO] started", "", "[INFO] started", "text/plain", ""},
		"empty":              {"", "", "", "text/plain", ""},
		"a comma too much":   {`{"total":7,}`, "", "", "", "at byte 12; correct it"},
		"in a list":          {" [ {\"a\":1}, ]", "", "", "", "looks like JSON but is invalid"},
		"meant as text":      {"{{name}}, hello", "text/plain", "{{name}}, hello", "text/plain", ""},
		"latin-1":            {"{\"city\":\"Z\xfcrich\"}", "", "", "", "save it as UTF-8"},
		"declared latin-1":   {"{\"city\":\"Z\xfcrich\"}", "application/json", "", "", "save it as UTF-8"},
		"declared and none":  {"{", "application/json", "", "", "but its content type"},
	} {
		data, typ, err := TypedData([]byte(c.data), c.declared)
		switch {
		case c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)):
			t.Errorf("%s: %v, want %q", name, err, c.refused)
		case c.refused == "" && (err != nil || string(data) != c.want || typ != c.typ):
			t.Errorf("%s: %q, %s, %v, want %q, %s", name, data, typ, err, c.want, c.typ)
		}
	}
	if data, typ, err := TypedData(nil, ""); data != nil || typ != "" || err != nil {
		t.Errorf("no data: %q, %q, %v", data, typ, err)
	}
}
