package output

import (
	"bytes"
	"fmt"
	"io"
	"testing"
)

func TestALongResultIsHeldAndThenPassedOnWhole(t *testing.T) {
	t.Parallel()
	var got, want bytes.Buffer
	held := Hold(&got, true)
	defer held.Discard()
	fmt.Fprint(held, "dropped")
	held.Discard()
	for i := 0; want.Len() < 2*maxHeldBytes+1; i++ {
		fmt.Fprintf(io.MultiWriter(held, &want), "%50000d", i)
	}
	if got.Len() > 0 || held.file == nil {
		t.Errorf("got %d bytes before the release, and the file %v", got.Len(), held.file)
	}
	if err := held.Release(); err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("got %d bytes and %v, want %d", got.Len(), err, want.Len())
	}
}

func TestThePiecesOfALongResultCanBeReadInAnyOrder(t *testing.T) {
	t.Parallel()
	held := Hold(nil, true)
	defer held.Discard()
	pieces := map[Piece]int{}
	text := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, maxHeldBytes/5+i) }
	for i := range 12 {
		p, err := held.Keep(text(i))
		if err != nil {
			t.Fatal(err)
		}
		pieces[p] = i
	}
	if held.buffer.Cap() > maxHeldBytes/2 {
		t.Errorf("%d bytes are in memory", held.buffer.Cap())
	}
	for p, i := range pieces {
		if got, err := held.Piece(p); err != nil || !bytes.Equal(got, text(i)) {
			t.Errorf("piece %d has %d other bytes, %v", i, len(got), err)
		}
	}
}
