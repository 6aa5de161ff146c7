package token

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/edri-io/edri/event"
)

func FuzzToken(f *testing.F) {
	f.Add(uint64(1), uint64(2), uint32(3), uint32(1<<32-1), []byte("short"))
	f.Add(uint64(1), uint64(1<<63-1), uint32(0), uint32(0), []byte("\x00\x00\x00\x00\x00\x00\x00\x07, term 8, lease 8"))
	f.Fuzz(func(t *testing.T, generation, position uint64, term, lease uint32, b []byte) {
		want := Token{generation, int(position >> attemptShift & maxAttempt), event.Position(position & (1<<attemptShift - 1)), uint64(term), lease}
		if got, err := Parse(want.AppendTo(nil)); err != nil || got != want {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
		if got, err := Parse(b); err == nil && b[8]&0x80 != 0 && !bytes.Equal(got.AppendTo(nil), b[:Bytes]) ||
			err == nil && b[8]&0x80 == 0 && got != (Token{Generation: binary.BigEndian.Uint64(b)}) {
			t.Errorf("%x became %+v", b, got)
		}
	})
}
