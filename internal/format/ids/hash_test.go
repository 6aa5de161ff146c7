package ids_test

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestFreshKeysNeverChange(t *testing.T) {
	const want = "47454a5e15525550ab338758778d6c8e"
	got := ids.Fresh(event.Epoch{1}, event.Epoch{2}, 3)
	if parsed, ok := ids.Parse(want); got.String() != want || !ok || parsed != got {
		t.Errorf("got %v, parsed %v, want %s", got, parsed, want)
	}
}

func TestTheBoundsOfPartsCount(t *testing.T) {
	if ids.Sum("t", event.Epoch{}, []byte("ab"), []byte("c")) == ids.Sum("t", event.Epoch{}, []byte("a"), []byte("bc")) {
		t.Error("ab|c and a|bc have one hash")
	}
}
