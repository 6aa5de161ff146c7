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
