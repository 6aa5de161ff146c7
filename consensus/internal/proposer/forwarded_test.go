package proposer

import (
	"testing"

	"github.com/edri-io/edri/consensus/internal/peercall"
)

func FuzzForwardedFrames(f *testing.F) {
	f.Add(AppendCommits(nil, []Queued{{Commit: []byte("a")}, {Commit: nil}}), uint16(2))
	f.Add([]byte{peercall.ReplyOK, 1, 2, 3}, uint16(4))
	f.Add([]byte{peercall.ReplyError, 0x0a, 1, 'x'}, uint16(1))
	f.Fuzz(func(t *testing.T, b []byte, count uint16) {
		n := int(count)
		if commits, err := ParseCommits(b); err == nil {
			list := make([]Queued, len(commits))
			for i := range commits {
				list[i].Commit = commits[i]
			}
			if again, err := ParseCommits(AppendCommits(nil, list)); err != nil || len(again) != len(commits) {
				t.Errorf("%d commits, encoded and parsed again: %d, %v", len(commits), len(again), err)
			}
		}
		refusals, err := ParseRefusals(b, n)
		for _, r := range refusals {
			if err == nil && (r.Index < 0 || r.Index >= n || r.Err == nil) {
				t.Errorf("refusal %+v of %d commits", r, n)
			}
		}
		_, _ = peercall.ParseNumberReply(b)
	})
}
