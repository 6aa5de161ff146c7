package client

import (
	"os"
	"path/filepath"
	"testing"
)

func TestATokenFileIsReadAsWindowsSavesIt(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "token")
	for _, file := range []string{"\xef\xbb\xbfab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00", "\xfe\xff\x00a\x00b"} {
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		token, err := TokenFile(path)
		if err != nil {
			t.Fatalf("%q: %v", file, err)
		}
		if got, err := token(t.Context()); got != "ab" || err != nil {
			t.Errorf("%q: got %q, %v, want ab", file, got, err)
		}
	}
}
