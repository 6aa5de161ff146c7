package client

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// The type revised identifies a key or a stream, so that the client can track its revision. For a stream, the bucket is
// empty.
type revised struct {
	bucket, name string
	// This flag selects a separate map entry for the same stream or key. That entry holds the highest expected revision
	// that the client has rejected after a restore; see sawEmptyRead.
	refused bool
}

func revisedStream(name string) revised { return revised{name: name} }

func revisedKey(bucket, key string) revised {
	return revised{bucket: cmp.Or(bucket, "default"), name: key}
}

// String names the stream or key in an error.
func (r revised) String() string {
	if r.bucket == "" {
		return fmt.Sprintf("stream %q", r.name)
	}
	return fmt.Sprintf("key %q of bucket %q", r.name, r.bucket)
}

// expectation is the revision that an operation expects of a stream or key. It is 0 if the operation accepts any
// revision, or expects that the stream or key does not exist.
type expectation struct {
	of       revised
	revision uint64
}

// checkRevisions fails with epoch_changed if an operation expects a revision that the client has not seen in the given
// epoch. Such a revision may come from before a restore.
func (e *epochs) checkRevisions(epoch event.Epoch, encoded []byte) (err error) {
	if !e.moved() {
		return nil
	}
	earlier := map[revised]uint64{} // counts this commit's earlier appends to each stream
	for _, op := range decodeOps(encoded) {
		for _, x := range expectationsOf(op) {
			if x.revision > e.highest(epoch, x.of)+earlier[x.of] {
				x.of.refused = true
				e.saw(epoch, x.of, x.revision)
				err = event.Errorf(event.CodeEpochChanged,
					"the cluster was restored or replaced, so revision %d of %s may mean another state; read it again with this client", x.revision, x.of)
			} else if op.GetAppend() != nil {
				earlier[x.of]++
			}
		}
	}
	return err
}

// checkEffects fails if a handler's effects expect a revision that may date from before a restore; see
// checkRevisions. It checks against the current epoch, because the cluster itself refuses a delivery of an earlier
// epoch.
func (e *epochs) checkEffects(encoded []byte) error {
	if !e.moved() {
		return nil
	}
	e.mu.Lock()
	epoch := e.current
	e.mu.Unlock()
	return e.checkRevisions(epoch, encoded)
}

// sawEffects records the stream revisions that result from a handler's committed appends. The handler can compute these
// revisions without another read.
func (e *epochs) sawEffects(epoch event.Epoch, encoded []byte) {
	if !e.moved() {
		return
	}
	heads := map[revised]uint64{}
	for _, op := range decodeOps(encoded) {
		if op.GetAppend() != nil {
			x := expectationsOf(op)[0]
			heads[x.of] = max(heads[x.of], x.revision) + 1
			e.saw(epoch, x.of, heads[x.of])
		}
	}
}

// sawEmptyRead lets a program append to a stream again after a restore, even if its read of the stream found no events.
// That happens if the program reads only the events after its own snapshot.
//
// The snapshot may date from before the restore, so the program must get one error that tells it about the restore. An
// empty read therefore allows only the expected revisions that the client has already rejected once.
func (e *epochs) sawEmptyRead(epoch event.Epoch, stream string) {
	if e.moved() {
		e.saw(epoch, revisedStream(stream), e.highest(epoch, revised{name: stream, refused: true}))
	}
}

// sawResult records the revisions in the result of a commit, so that later writes may expect them. This is needed
// only after a restore.
func (e *epochs) sawResult(epoch event.Epoch, encoded []byte, results []OpResult) {
	if !e.moved() {
		return
	}
	ops := decodeOps(encoded)
	for i, r := range results[:min(len(results), len(ops))] {
		switch txn := ops[i].GetKeyTransaction(); {
		case r.Txn != nil && r.Txn.Succeeded:
			e.sawSteps(epoch, txn.GetThen(), r.Txn.Steps)
		case r.Txn != nil:
			e.sawSteps(epoch, txn.GetOtherwise(), r.Txn.Steps)
		case r.Revision > 0 || r.Key.Revision > 0:
			for _, x := range expectationsOf(ops[i]) {
				e.saw(epoch, x.of, max(uint64(r.Revision), uint64(r.Key.Revision)))
			}
		}
	}
}

func (e *epochs) sawSteps(epoch event.Epoch, steps []*edriv1.KeyOp, results []KeyStepResult) {
	for i, r := range results[:min(len(results), len(steps))] {
		revision := r.Revision
		if r.Entry != nil {
			revision = max(revision, r.Entry.Revision)
		}
		e.saw(epoch, stepExpectation(steps[i]).of, uint64(revision))
	}
}

func (e *epochs) sawKeys(epoch event.Epoch, bucket string, entries ...KeyEntry) {
	for i := range entries {
		e.saw(epoch, revisedKey(bucket, entries[i].Key), uint64(entries[i].Revision))
	}
}

func decodeOps(encoded []byte) []*edriv1.Op {
	var commit edriv1.Commit
	_ = proto.Unmarshal(encoded, &commit) // the node refuses a commit that cannot be decoded
	return commit.Ops
}

func expectationsOf(op *edriv1.Op) (list []expectation) {
	switch op := op.Op.(type) {
	case *edriv1.Op_Append:
		e := op.Append.GetEvent()
		stream := cmp.Or(op.Append.Stream, e.GetAttributes()["subject"].GetCeString(), e.GetSource())
		list = append(list, expectation{revisedStream(stream), op.Append.GetRevision()})
	case *edriv1.Op_CheckStream:
		list = append(list, expectation{revisedStream(op.CheckStream.Stream), op.CheckStream.GetRevision()})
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
			list = append(list, stepExpectation(step))
		}
	}
	return list
}

func stepExpectation(step *edriv1.KeyOp) expectation {
	switch {
	case step.GetPut() != nil:
		return keyExpectation(step.GetPut())
	case step.GetDelete() != nil:
		return keyExpectation(step.GetDelete())
	}
	return expectation{of: revisedKey(step.GetGet().GetBucket(), step.GetGet().GetKey())}
}

// conditionalKeyOp is an operation that can require a key to have a given revision: a put, a delete or a comparison.
type conditionalKeyOp interface {
	GetBucket() string
	GetKey() string
	GetRevision() uint64
}

func keyExpectation(op conditionalKeyOp) expectation {
	return expectation{revisedKey(op.GetBucket(), op.GetKey()), op.GetRevision()}
}
