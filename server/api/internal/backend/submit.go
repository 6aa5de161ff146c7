package backend

import (
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/saferules"
)

// CommitCheck returns an error to refuse an encoded commit before it is submitted. A nil CommitCheck allows all commits.
type CommitCheck func(commit []byte) error

// Submit is the node's SubmitAs for the commits of clients, which it first passes through package saferules. It may
// replace the elements of commits.
func (s *Service) Submit(caller consensus.Caller, commits [][]byte, check CommitCheck, done consensus.Done) {
	stored := &definitions{s, caller.Grants}
	s.submitPrepared(caller, commits, done, func(i int) (err error) {
		if check != nil {
			err = check(commits[i])
		}
		if err == nil {
			commits[i], err = saferules.Complete(commits[i], stored)
		}
		return err
	})
}

// SubmitChecked is the node's SubmitAs for the commits that check allows.
func (s *Service) SubmitChecked(caller consensus.Caller, commits [][]byte, check CommitCheck, done consensus.Done) {
	s.submitPrepared(caller, commits, done, func(i int) error { return check(commits[i]) })
}

// submitPrepared submits the commits in order, and refuses each commit for whose index prepare returns an error.
func (s *Service) submitPrepared(caller consensus.Caller, commits [][]byte, done consensus.Done, prepare func(i int) error) {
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
	for i := range commits {
		if err := prepare(i); err != nil {
			submitUpTo(i)
			done(i, nil, event.AsError(err))
		}
	}
	submitUpTo(len(commits))
}
