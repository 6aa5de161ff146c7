package redact

import (
	"regexp"
	"strings"
)

const tokenPrefix = "edri_"

var (
	// token is a token of edri, or a large part of it. A whole token has 43 characters after the prefix.
	token      = regexp.MustCompile(tokenPrefix + `[\w-]{16,}`)
	wholeToken = regexp.MustCompile(tokenPrefix + `[\w-]{43}($|[^\w-])`)
	// words begin the names of metrics and files, such as edri_backup_2026-12-18.
	words = regexp.MustCompile(`^` + tokenPrefix + `[a-z]{2,}([_-]|$)`)

	jwt        = regexp.MustCompile(`eyJ[\w-]{8,}\.[\w-]+(\.[\w-]*)?`)
	privateKey = regexp.MustCompile(`(?s)(-----BEGIN [A-Z ]*PRIVATE KEY-----).*?(-----END [A-Z ]*PRIVATE KEY-----|\n?\z)`)
	password   = regexp.MustCompile(`(://[^\s/:@"]*:)[^\s/"]+@`)
)

// HasToken reports whether text contains a whole token of edri, or of an OpenID issuer.
func HasToken(text string) bool {
	whole := wholeToken.FindString(text)
	return whole != "" && whole != strings.ToLower(whole) || jwt.MatchString(text)
}

// Hide returns text without the tokens, private keys and passwords of URLs in it.
func Hide(text string) string {
	text = privateKey.ReplaceAllString(text, "$1(hidden)$2")
	text = password.ReplaceAllString(text, "$1(hidden)@")
	text = jwt.ReplaceAllString(text, "(hidden token)")
	return token.ReplaceAllStringFunc(text, func(found string) string {
		if words.MatchString(found) && !HasToken(found) {
			return found
		}
		return "(hidden token)"
	})
}
