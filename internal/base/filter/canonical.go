package filter

import (
	"bytes"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// CanonicalJSON returns one text for all JSON values that differ only in white space, or in the spelling of numbers and
// strings. Keys keep their order. Data that is not JSON is returned as it is.
func CanonicalJSON(data []byte) string {
	if len(find(nil, data, nil)) == 0 {
		return string(data)
	}
	text := make([]byte, 0, len(data))
	for i := skipSpace(data, 0); i < len(data); {
		after := i + 1
		switch c := data[i]; {
		case c == '"':
			after = skipString(data, i)
			text = appendCanonicalString(text, data[i:after])
		case c == '-', c >= '0' && c <= '9':
			after = skipNumber(data, i)
			text = append(text, CanonicalNumber(data[i:after])...)
		default:
			text = append(text, c)
		}
		i = skipSpace(data, after)
	}
	return string(text)
}

func appendCanonicalString(dst, quoted []byte) []byte {
	text := Unquote(quoted)
	if bytes.ContainsRune(text, utf8.RuneError) { // It may stand for any half of a surrogate pair.
		return append(dst, quoted...)
	}
	return event.AppendQuoted(dst, text)
}
