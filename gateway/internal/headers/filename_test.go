package headers

import (
	"mime"
	"strings"
	"testing"
)

func TestADownloadHasAnASCIINameBesideItsOwn(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"a b.csv": "a b.csv", "Müller.csv": "Muller.csv", "猫 + 犬.png": "_ + _.png", `"50%41";.txt`: "_50_41_;.txt",
		"\u0301.profile": "_.profile", "a／b": "a_b",
	} {
		header := Attachment(name)
		first, _, _ := strings.Cut(header, "; filename*=")
		_, plain, _ := mime.ParseMediaType(first)
		_, full, _ := mime.ParseMediaType(header)
		if plain["filename"] != want || full["filename"] != name {
			t.Errorf("%q: got %s, want it with %q", name, header, want)
		}
	}
}
