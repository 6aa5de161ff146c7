package redact

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestHideLeavesNoSecretAndAllElse(t *testing.T) {
	t.Parallel()
	const key = "-----BEGIN EC PRIVATE KEY-----"
	for text, want := range map[string]string{
		`open edri_Zm9vYmFyYmF6cXV4MTIz: no such file`:               `open (hidden token): no such file`,
		`"eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4ifQ.c2lnbmVk" is wrong`: `"(hidden token)" is wrong`,
		"open " + key + "\nMHcC\n-----END EC PRIVATE KEY-----: no":   "open " + key + "(hidden)-----END EC PRIVATE KEY-----: no",
		"bad flag " + key + `\nMHcC` + "\n":                          "bad flag " + key + "(hidden)\n",
		`server "https://ann:p@ss@example.org:7420/"`:                `server "https://ann:(hidden)@example.org:7420/"`,

		`see edri_certificate_end_timestamp_seconds`:        "",
		`open edri_backup_2026-12-18T10-00.edri: no`:        "",
		`https://example.org:7420, oidc/ann@example.org: x`: "",
	} {
		if want == "" {
			want = text
		}
		if got := Hide(text); got != want {
			t.Errorf("Hide(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestEveryTokenIsRecognized(t *testing.T) {
	t.Parallel()
	random := rand.NewChaCha8([32]byte{1})
	for range 5000 {
		var b [32]byte
		_, _ = random.Read(b[:]) // never fails
		token := "edri_" + base64.RawURLEncoding.EncodeToString(b[:])
		if text := "token/" + token + ": no"; !HasToken(text) || strings.Contains(Hide(text), token[5:20]) {
			t.Fatalf("%s: HasToken %v, Hide %q", token, HasToken(text), Hide(text))
		}
	}
}
