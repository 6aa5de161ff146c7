package backend

import (
	"github.com/edri-io/edri/api/internal/saferules"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

// CommitCheck returns an error to refuse an encoded commit before it is submitted. A nil CommitCheck allows all commits.
type CommitCheck func(commit []byte) error

// Submit is the node's SubmitAs for the commits of clients, which it first passes through package saferules. It may
// replace the elements of commits.
func (s *Service) Submit(caller consensus.Caller, commits [][]byte, check CommitCheck, done consensus.Done) {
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
		if check != nil {
			err = check(commit)
		}
		if err == nil {
			commits[i], err = saferules.Complete(commit, stored)
		}
		if err != nil {
			submitUpTo(i)
			done(i, nil, event.AsError(err))
		}
	}
	submitUpTo(len(commits))
}
