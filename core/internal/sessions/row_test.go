package sessions

import (
	"bytes"
	"errors"
	"testing"

	"github.com/edri-io/edri/core/internal/rows"
)

func FuzzDecodeSession(f *testing.F) {
	s := &Session{id: 1, producer: "p", last: 9, used: 5}
	s.keep(1, 4, []byte("one"))
	s.keep(5, 9, nil)
	f.Add(s.appendRow(nil))
	f.Add((&Session{id: 1}).appendRow(nil))
	f.Add((&Session{id: 1, owner: "token/ann"}).appendRow(nil))
	f.Fuzz(func(t *testing.T, row []byte) {
		s, err := decodeSession(1, row)
		if err != nil {
			if !errors.Is(err, rows.ErrCorrupt) {
				t.Fatalf("got error %v", err)
			}
			return
		}
		again, err := decodeSession(1, s.appendRow(nil))
		if err != nil || again.last != s.last || again.used != s.used || again.producer != s.producer || again.owner != s.owner ||
			again.results != s.results || !bytes.Equal(again.kept, s.kept) {
			t.Fatalf("%+v again is %+v, error %v", s, again, err)
		}
		for range s.results {
			s.dropOldest()
		}
		if len(s.kept) != s.head {
			t.Fatalf("%d bytes are left", len(s.kept)-s.head)
		}
	})
}

func TestDamagedSessionRowsAreRefused(t *testing.T) {
	t.Parallel()
	head := (&Session{id: 1, last: 9}).appendRow(nil)
	for name, row := range map[string][]byte{
		"empty":            nil,
		"cut head":         head[:16],
		"version":          append([]byte{3}, head[1:]...),
		"no owner":         append([]byte{2}, head[1:]...),
		"name cut off":     append(head[:17:17], 5, 'p'),
		"result cut off":   append(head[:18:18], 1, 2, 5, 'x'),
		"overlap":          append(head[:18:18], 1, 4, 0, 4, 5, 0),
		"backwards":        append(head[:18:18], 4, 3, 0),
		"beyond the last":  append(head[:18:18], 9, 10, 0),
		"sequence 0":       append(head[:18:18], 0, 1, 0),
		"too many results": append(head[:18:18], bytes.Repeat([]byte{1, 1, 0}, 257)...),
	} {
		if s, err := decodeSession(1, row); !errors.Is(err, rows.ErrCorrupt) {
			t.Errorf("%s: got %+v, error %v", name, s, err)
		}
	}
}
