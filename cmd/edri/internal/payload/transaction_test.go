package payload

import (
	"strings"
	"testing"
)

// encoding/json replaces bytes that are not Unicode text by U+FFFD: two keys would
// become one.
func TestATransactionIsUnicodeText(t *testing.T) {
	t.Parallel()
	for _, bad := range []string{"a\xff", `a\ud800`} {
		for _, text := range []string{
			`{"then":[{"put":{"key":"%s","value":"1"}}]}`, `{"then":[{"put":{"key":"k","value":"%s"}}]}`,
			`{"if":[{"key":"%s","exists":true}]}`, `{"else":[{"get":{"bucket":"%s","key":"k"}}]}`,
		} {
			text = strings.ReplaceAll(text, "%s", bad)
			if _, err := ParseTransaction([]byte(text), "b"); err == nil || !strings.Contains(err.Error(), "not U") {
				t.Errorf("%q: got %v, want an error about text", text, err)
			}
		}
	}
	if _, err := ParseTransaction([]byte(`{"then":[{"get":{"key":"\ud83d\ude00 é \ufffd"}}]}`), "b"); err != nil {
		t.Error(err)
	}
}
