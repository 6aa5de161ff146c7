package core

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// sampleCommit is a commit of one append, as generated code writes it.
func sampleCommit(stream, id string, data []byte) []byte {
	e := event.Event{ID: id, Source: "tests", Type: "test", Data: data}
	a := wire.AppendBytes(nil, 1, stream)
	a = wire.AppendUint(a, 3, 2)
	a = wire.AppendBytes(a, 4, event.AppendEvent(nil, &e))
	o := wire.AppendBytes(nil, ops.Append, a)
	c := wire.AppendUint(nil, codec.FieldSession, 300)
	c = wire.AppendUint(c, codec.FieldSequence, 7)
	return wire.AppendBytes(c, codec.FieldOps, o)
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add(EncodeEntry(EntryHeader{Feature: 1, Epoch: event.Epoch{1}, Now: 5, Stamp: 6}, nil))
	f.Add(EncodeEntry(EntryHeader{Feature: 1}, [][]byte{{}, sampleCommit("a", "1", nil), LeadCommit("n1", event.Epoch{1}, 3)}))
	f.Fuzz(func(t *testing.T, b []byte) {
		e, err := DecodeEntry(b)
		if err != nil {
			if !errors.Is(err, ErrUndecodable) {
				t.Fatalf("got error %v", err)
			}
			return
		}
		commits := e.Commits()
		if len(commits) != e.Len() {
			t.Fatalf("%d commits of %d", len(commits), e.Len())
		}
		again, err := DecodeEntry(EncodeEntry(e.EntryHeader, commits))
		if err != nil || again.EntryHeader != e.EntryHeader || again.Len() != e.Len() {
			t.Fatalf("encoded again: %+v, error %v", again, err)
		}
		for i, c := range again.Commits() {
			if !bytes.Equal(c, commits[i]) {
				t.Fatalf("commit %d: %x, was %x", i, c, commits[i])
			}
		}
	})
}

// Apply can decode every commit that CheckCommit accepts, once it is sealed.
func FuzzCheckCommit(f *testing.F) {
	f.Add([]byte{})
	f.Add(sampleCommit("a", "1", []byte("data")))
	f.Add(sampleCommit("", "1", nil))
	f.Add([]byte{0x3a, 2, 0x12, 0})
	f.Add([]byte{0x3a, 5, 0x1a, 3, 0x0a, 1, 'p'})
	f.Add([]byte{0x10, 1, 0x20, 3, 0x18, 2, 0x28, 1, 0x30, 1, 0x3a, 2, 0x22, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		info, err := CheckCommit(b, event.DefaultLimits())
		if err != nil {
			var e *event.Error
			if !errors.As(err, &e) {
				t.Fatalf("got error %v", err)
			}
			return
		}
		var m codec.Commit
		if err := codec.DecodeSealed(&m, SealCommit(nil, b, info, 5)); err != nil {
			t.Fatalf("accepted, but apply says: %v", err)
		}
		if m.Waiter != 5 || m.Session != info.Session || m.Sequence != info.Sequence || m.First != info.FirstSequence || len(m.Ops) != info.Ops {
			t.Fatalf("apply reads %+v, the check read %+v", m, info)
		}
		for _, o := range m.Ops {
			if o.Number == ops.Append {
				if a, err := codec.DecodeAppend(o.Body); err != nil || a.Event == nil {
					t.Fatalf("append %+v, error %v", a, err)
				}
			}
		}
	})
}

func FuzzDecodeCommit(f *testing.F) {
	f.Add(SealCommit(nil, sampleCommit("a", "1", nil), CommitInfo{fingerprints: make([]byte, 24)}, math.MaxUint64))
	f.Add((&Seal{Waiter: 1, Principal: "token/ann", Editions: Editions{5}, Unseen: true}).Append(nil, sampleCommit("a", "1", nil), CommitInfo{}))
	f.Add((&Seal{Refused: []Refusal{Refuse(0, nil, event.Errorf(event.CodeInvalid, "does not fit"))}}).Append(nil, sampleCommit("a", "1", nil), CommitInfo{}))
	f.Add(SettingCommit(SettingWindow, 5, 1))
	f.Add(ExpireSessionsCommit([]IdleSession{{ID: 1, Used: 2}}, 1))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m codec.Commit
		n, err := m.Decode(b, 10)
		if len(m.Ops) > 10 || err == nil && len(m.Ops) != min(n, 10) {
			t.Fatalf("%d operations of %d", len(m.Ops), n)
		}
		for _, o := range m.Ops {
			_, _ = codec.DecodeAppend(o.Body)
			_, _ = codec.DecodeProducer(o.Body)
			_, _ = codec.DecodeClusterOp(o.Body)
		}
	})
}
