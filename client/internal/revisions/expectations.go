package revisions

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/seen"
)

// Expectation is the revision that an operation expects of a stream or key. It is 0 if the operation accepts any
// revision, or expects that the stream or key does not exist.
type Expectation struct {
	Of       seen.Name
	revision uint64
}

// Check fails with epoch_changed if a commit for an epoch expects a revision that may date from before a restore. The
// commit belongs to the work that has seen the given revisions, or to no such work if they are nil.
//
// A commit may expect no higher revision than its work has seen. The cluster refuses a lower one.
func (e *Tracker) Check(known *seen.Revisions, epoch event.Epoch, encoded []byte) error {
	isAttempt := known.IsAttemptIn(epoch)
	if !e.Moved() && !isAttempt || known.IsForeign() {
		return nil
	}
	remedy := "drop all cached revisions and make a new client, or restart the program"
	if isAttempt {
		remedy = "read it in the same attempt and with the attempt's context, or restart the worker"
	}
	earlier := map[seen.Name]uint64{} // counts this commit's earlier appends to each stream
	for _, op := range DecodeOps(encoded) {
		for _, x := range ExpectationsOf(op) {
			if x.revision > known.Highest(epoch, x.Of)+earlier[x.Of] {
				return event.Errorf(event.CodeEpochChanged,
					"the cluster was restored or replaced, so revision %d of %s may mean another state; %s", x.revision, x.Of, remedy)
			}
			if op.GetAppend() != nil {
				earlier[x.Of]++
			}
		}
	}
	return nil
}

// CheckEffects is Check for the effects of an attempt. It checks against the current epoch, because the cluster itself
// refuses the work of an earlier epoch.
func (e *Tracker) CheckEffects(known *seen.Revisions, ops ...[]byte) error {
	if !e.Moved() {
		return nil
	}
	return e.Check(known, e.MovedTo(), slices.Concat(ops...))
}

// DecodeOps decodes the operations of a commit.
func DecodeOps(encoded []byte) []*edriv1.Op {
	var commit edriv1.Commit
	_ = proto.Unmarshal(encoded, &commit) // the node refuses a commit that cannot be decoded
	return commit.Ops
}

// ExpectationsOf returns an Expectation for each stream and key that an operation names.
func ExpectationsOf(op *edriv1.Op) (list []Expectation) {
	switch op := op.Op.(type) {
	case *edriv1.Op_Append:
		e := op.Append.GetEvent()
		stream := cmp.Or(op.Append.Stream, e.GetAttributes()["subject"].GetCeString(), e.GetSource())
		list = append(list, Expectation{seen.Stream(stream), op.Append.GetRevision()})
	case *edriv1.Op_CheckStream:
		list = append(list, Expectation{seen.Stream(op.CheckStream.Stream), op.CheckStream.GetRevision()})
	case *edriv1.Op_PutKey:
		list = append(list, keyExpectation(op.PutKey))
	case *edriv1.Op_DeleteKey:
		list = append(list, keyExpectation(op.DeleteKey))
	case *edriv1.Op_CompareKey:
		list = append(list, keyExpectation(op.CompareKey))
	case *edriv1.Op_KeyTransaction:
		for _, condition := range op.KeyTransaction.Compare {
			list = append(list, keyExpectation(condition))
		}
		for _, step := range slices.Concat(op.KeyTransaction.Then, op.KeyTransaction.Otherwise) {
			list = append(list, StepExpectation(step))
		}
	}
	return list
}

// StepExpectation returns the Expectation of one step of a transaction.
func StepExpectation(step *edriv1.KeyOp) Expectation {
	switch {
	case step.GetPut() != nil:
		return keyExpectation(step.GetPut())
	case step.GetDelete() != nil:
		return keyExpectation(step.GetDelete())
	}
	return Expectation{Of: seen.Key(step.GetGet().GetBucket(), step.GetGet().GetKey())}
}

// conditionalKeyOp is an operation that can require a key to have a given revision: a put, a delete or a comparison.
type conditionalKeyOp interface {
	GetBucket() string
	GetKey() string
	GetRevision() uint64
}

func keyExpectation(op conditionalKeyOp) Expectation {
	return Expectation{seen.Key(op.GetBucket(), op.GetKey()), op.GetRevision()}
}
