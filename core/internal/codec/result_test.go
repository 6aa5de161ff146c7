package codec

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func FuzzDecodeResult(f *testing.F) {
	var c Encoder
	f.Add(c.AppendResult(nil, 1, 2, 3, []OpResult{{Kind: ResultAppended, Position: 3, Revision: 1}, {}}, nil))
	f.Add(c.AppendResult(nil, 1, 2, 3, nil, event.RevisionConflict("a", 5, 3)))
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := DecodeResultError(b)
		if err != nil && e != nil {
			t.Fatalf("both %v and %v", e, err)
		}
	})
}
