package ids_test

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestTheHashesOfRequestsNeverChange(t *testing.T) {
	for want, got := range map[string]ids.Hash{
		"cf515c142d42a74ba9ffee54d8e888ce": ids.KeyedCall(event.Epoch{1}, []byte("key"), []byte("charge"), []byte("70")),
		"5291519aad3c2a9e6832bba7154cf57c": ids.CountedCall(ids.Hash{2}, event.Epoch{1}, 3, ids.Hash{4}),
	} {
		if got.String() != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
