package core_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// Producers, which never expire, are bounded too: a program that makes up a producer's
// name for each run gets an error before it has filled every node's memory. Existing
// producers still open, also after a restart.
func TestSessionsAndProducersAreBounded(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	session := func(int) *edriv1.Op {
		return &edriv1.Op{Op: &edriv1.Op_OpenSession{OpenSession: &edriv1.OpenSession{}}}
	}
	producer := func(i int) *edriv1.Op {
		return &edriv1.Op{Op: &edriv1.Op_OpenProducer{OpenProducer: &edriv1.OpenProducer{Name: fmt.Sprint("p", i)}}}
	}
	for name, tc := range map[string]struct {
		open func(i int) *edriv1.Op
		most int
	}{
		"sessions":  {session, core.MaxSessions},
		"producers": {producer, core.MaxProducers},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			var entry [][]byte
			for i := range tc.most {
				if entry = append(entry, h.seal(alone(tc.open(i)))); len(entry) == 1000 {
					h.raw(entry...)
					entry = entry[:0]
				}
			}
			h.raw(entry...)
			for _, reopen := range []bool{false, true} {
				if reopen {
					h.reopen(true)
				}
				e := h.one(alone(tc.open(tc.most))).Error
				if e.GetCode() != string(event.CodeQuotaExceeded) || e.GetSize() != uint64(tc.most) || e.GetMax() != uint64(tc.most) {
					t.Errorf("one more: got %v, want quota_exceeded with both numbers", e)
				}
				if want := fmt.Sprintf("%d %s are open, the most there may be", tc.most, name); e.GetMessage() != want {
					t.Errorf("one more: got %q, want %q as at level 1", e.GetMessage(), want)
				}
				if name == "producers" {
					if r := h.one(alone(tc.open(7))); r.Error != nil {
						t.Errorf("one that is known: got %v", r.Error)
					}
				}
			}
			if name == "producers" {
				h.raw(core.FeatureCommit(core.FeatureLevel, 0))
				e := h.one(alone(tc.open(tc.most))).Error
				if e.GetMax() != uint64(tc.most) || !strings.Contains(e.GetMessage(), "'edri producers rm'") {
					t.Errorf("one more at level 2: got %v, want how to delete some", e)
				}
				for i, o := range []*edriv1.Op{deleteProducer("p7"), tc.open(tc.most)} {
					if r := h.one(alone(o)); r.Error != nil {
						t.Errorf("step %d of one for another: got %v", i, r.Error)
					}
				}
			}
			other := map[string]func(int) *edriv1.Op{"sessions": producer, "producers": session}[name]
			if r := h.one(alone(other(tc.most))); r.Error != nil {
				t.Errorf("one of the other kind: got %v", r.Error)
			}
		})
	}
}
