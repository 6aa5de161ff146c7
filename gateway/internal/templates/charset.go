package templates

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/edri-io/edri/internal/base/textfile"
)

// maxAccents is how many bytes in a row can be accented letters or signs of a Western text. Other
// scripts have whole words of such bytes.
const maxAccents = 3

var (
	declaredCharset = regexp.MustCompile(`(?i)<meta[^>]+charset\s*=\s*["']?([\w-]+)`)
	// western are the charsets that Windows-1252 covers. Editors save it even if a page declares UTF-8.
	western = []string{"utf-8", "utf8", "windows-1252", "cp1252", "iso-8859-1", "latin1", "us-ascii"}
)

// Decode returns a template in UTF-8. It reads bytes that are not UTF-8 as Windows-1252, unless
// the page is clearly in another encoding.
func Decode(name string, file []byte) ([]byte, error) {
	text, err := textfile.Decode(file)
	switch binary := bytes.IndexByte(text, 0) >= 0; {
	case err == nil, binary && !strings.HasSuffix(name, ".html"): // such as Thumbs.db, which no route shows
		return text, nil
	case binary:
		return nil, err
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if m := declaredCharset.FindSubmatch(text); m != nil && !slices.Contains(western, strings.ToLower(string(m[1]))) {
		return nil, fmt.Errorf("has the encoding %s: save the file as UTF-8", m[1])
	}
	var decoded []byte
	for accents := 0; len(text) > 0; {
		r, size := utf8.DecodeRune(text)
		if r == utf8.RuneError && size == 1 {
			r = charmap.Windows1252.DecodeByte(text[0])
			accents++
		} else {
			accents = 0
		}
		if accents > maxAccents {
			return nil, fmt.Errorf("line %d is neither UTF-8 nor Windows-1252: save the file as UTF-8", 1+bytes.Count(decoded, []byte("\n")))
		}
		decoded, text = utf8.AppendRune(decoded, r), text[size:]
	}
	return decoded, nil
}
