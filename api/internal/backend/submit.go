package backend

import (
	"github.com/edri-io/edri/api/internal/saferules"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// Submit is the node's SubmitAs for the commits of clients, which it first passes through package saferules. It may
// replace the elements of commits.
func (s *Service) Submit(caller consensus.Caller, commits [][]byte, done consensus.Done) {
	begin := 0
	submitUpTo := func(end int) {
		switch offset := begin; {
		case offset == end:
		case offset == 0:
			s.Config.Node.SubmitAs(caller, commits[:end], done)
		default:
			s.Config.Node.SubmitAs(caller, commits[offset:end], func(i int, result []byte, err *event.Error) { done(offset+i, result, err) })
		}
		begin = end + 1
	}
	stored := &definitions{s, caller.Grants}
	for i, commit := range commits {
		var err error
		if commits[i], err = saferules.Complete(commit, stored); err != nil {
			submitUpTo(i)
			done(i, nil, event.AsError(err))
		}
	}
	submitUpTo(len(commits))
}
