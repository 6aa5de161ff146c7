package log

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func TestAPostingRowIsDecodedWithoutSpareRoom(t *testing.T) {
	t.Parallel()
	positions := make([]event.Position, 1000)
	for i := range positions {
		positions[i] = event.Position(i + 1)
	}
	rows, err := putPostings(func(key, value []byte) error {
		got, err := decodePostings(nil, key, value)
		if len(got) != len(positions) || cap(got) > 1024 {
			t.Errorf("got %d positions with room for %d", len(got), cap(got))
		}
		return err
	}, new(buffer), []byte{classType, 'a', 0, byte(byType)}, positions)
	if rows != 1 || err != nil {
		t.Errorf("got %d rows, %v", rows, err)
	}
}
