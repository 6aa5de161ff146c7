package headers

import (
	"cmp"
	"mime"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

const (
	// MaxNameBytes limits a file's name and its media type.
	MaxNameBytes = 255
	// unnamedFile replaces a file name that is empty or has only dots.
	unnamedFile = "file"
)

// CleanName returns the last part of a path, without characters that control a terminal or reverse the
// text. It keeps the end of a long name, which has the extension.
func CleanName(name string) string {
	name = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) || unicode.Is(unicode.Bidi_Control, c) {
			return -1
		}
		return c
	}, strings.ToValidUTF8(name[strings.LastIndexAny(name, `/\`)+1:], "\uFFFD"))
	for len(name) > MaxNameBytes {
		_, size := utf8.DecodeRuneInString(name)
		name = name[size:]
	}
	if strings.Trim(name, ".") == "" {
		return unnamedFile
	}
	return name
}

// CleanType returns a media type in lowercase, without its parameters.
func CleanType(text string) string {
	media, _, _ := mime.ParseMediaType(text)
	if len(media) > MaxNameBytes || !strings.Contains(media, "/") {
		media = ""
	}
	return cmp.Or(media, ContentBytes)
}

// Attachment returns the Content-Disposition of a download. Some clients, such as curl, read only filename,
// and they differ in its escapes. So any name that is not plain ASCII comes twice (RFC 6266, appendix D).
func Attachment(name string) string {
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
