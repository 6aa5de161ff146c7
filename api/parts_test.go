package api

import (
	"bytes"
	"slices"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/wire"
)

func TestLargeDeliveriesGoInSeveralFrames(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var message, sent []byte
	for _, mib := range []int{5, 1, 1, 1, 1, 2, 5} {
		message = wire.AppendMessage(message, 1, make([]byte, mib<<20))
	}
	var sizes []int
	err := sendInParts(message, func(frame []byte) error {
		sent, sizes = append(sent, frame...), append(sizes, len(frame)>>20)
		return nil
	})
	if err != nil || !bytes.Equal(sent, message) || !slices.Equal(sizes, []int{5, 3, 3, 5}) {
		t.Errorf("got frames of %v MiB, %v", sizes, err)
	}
}
