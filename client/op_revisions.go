package client

import (
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/seen"
)

// sawResult records the revisions in the result of a commit, so that later writes of the same work may expect them.
func sawResult(known *seen.Revisions, epoch event.Epoch, encoded []byte, results []OpResult) {
	if known == nil {
		return
	}
	ops := revisions.DecodeOps(encoded)
	for i, r := range results[:min(len(results), len(ops))] {
		switch txn := ops[i].GetKeyTransaction(); {
		case r.Txn != nil && r.Txn.Succeeded:
			sawSteps(known, epoch, txn.GetThen(), r.Txn.Steps)
		case r.Txn != nil:
			sawSteps(known, epoch, txn.GetOtherwise(), r.Txn.Steps)
		case r.Revision > 0 || r.Key.Revision > 0:
			for _, x := range revisions.ExpectationsOf(ops[i]) {
				known.Saw(epoch, x.Of, max(uint64(r.Revision), uint64(r.Key.Revision)))
			}
		}
	}
}

func sawSteps(known *seen.Revisions, epoch event.Epoch, steps []*edriv1.KeyOp, results []KeyStepResult) {
	for i, r := range results[:min(len(results), len(steps))] {
		revision := r.Revision
		if r.Entry != nil {
			revision = max(revision, r.Entry.Revision)
		}
		known.Saw(epoch, revisions.StepExpectation(steps[i]).Of, uint64(revision))
	}
}

func sawKeys(known *seen.Revisions, epoch event.Epoch, bucket string, entries ...KeyEntry) {
	for i := range entries {
		known.Saw(epoch, seen.Key(bucket, entries[i].Key), uint64(entries[i].Revision))
	}
}
