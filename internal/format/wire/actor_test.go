package wire

import (
	"bytes"
	"testing"
)

func TestARowMayBeginWithAnActor(t *testing.T) {
	t.Parallel()
	for _, actor := range []string{"", "token/ann"} {
		row := append(AppendActor(nil, []byte(actor)), 1, 7)
		if got, rest := CutActor(row); string(got) != actor || !bytes.Equal(rest, []byte{1, 7}) {
			t.Errorf("%q: got %q, %x", actor, got, rest)
		}
	}
	for _, torn := range [][]byte{nil, {2}, {2, 9, 'a'}, {2, 0, 1}} {
		if actor, rest := CutActor(torn); len(actor) > 0 || len(rest) > 0 {
			t.Errorf("%x: got %q, %x", torn, actor, rest)
		}
	}
}
