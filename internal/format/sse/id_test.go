package sse

import (
	"math"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestIDsAreReadAsTheyAreWritten(t *testing.T) {
	t.Parallel()
	epoch := strings.Repeat("0a", 16)
	for text, want := range map[string]event.Position{
		epoch + "-0":                    0,
		epoch + "-17":                   17,
		epoch + "-18446744073709551615": math.MaxUint64,
	} {
		if id, err := ParseID(text); err != nil || id.Position != want || id.Epoch.String() != epoch {
			t.Errorf("%s: got %v and %v", text, id, err)
		}
	}
	for _, text := range []string{
		"", "-", "17", epoch, epoch + "-", epoch + "-017", epoch + "-+7", epoch + "--1", epoch + "-1 ",
		epoch + "-18446744073709551616", strings.ToUpper(epoch) + "-1", epoch[1:] + "-1",
		strings.Repeat("0", 32) + "-1", "urn:uuid:5e94c686-2c0b-4f9b-958c-92ccc3bbb4eb",
	} {
		if id, err := ParseID(text); event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("%q: got %v and %v, want invalid", text, id, err)
		}
	}
}

func FuzzParseID(f *testing.F) {
	f.Add(strings.Repeat("0a", 16) + "-17")
	f.Add("-1")
	f.Fuzz(func(t *testing.T, text string) {
		id, err := ParseID(text)
		if err == nil && id.String() != text {
			t.Errorf("%q: became %s", text, id)
		}
		if err != nil && event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("%q: got %v", text, err)
		}
	})
}
