package gateway

import (
	"mime"
	"net/url"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// attachment returns the Content-Disposition of a download. Some clients, such as curl, read only filename,
// and they differ in its escapes. So any name that is not plain ASCII comes twice (RFC 6266, appendix D).
func attachment(name string) string {
	plain := asciiName(name)
	header := mime.FormatMediaType("attachment", map[string]string{"filename": plain})
	if plain != name {
		header += "; filename*=utf-8''" + strings.ReplaceAll(url.QueryEscape(name), "+", "%20")
	}
	return header
}

// asciiName drops accents, and puts an underscore for each other character that is not plain.
func asciiName(name string) string {
	var plain strings.Builder
	afterLetter := false
	for _, c := range norm.NFD.String(name) {
		switch {
		case afterLetter && unicode.Is(unicode.Mn, c):
			continue
		case c > '~' || c == '"' || c == '%':
			plain.WriteByte('_')
		default:
			plain.WriteRune(c)
		}
		afterLetter = unicode.IsLetter(c)
	}
	return plain.String()
}
