package revisions

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// Name identifies a key or a stream, so that the client can track its revision. For a stream, the bucket is
// empty.
type Name struct {
	bucket, name string
	// This flag selects a separate map entry for the same stream or key. That entry holds the highest expected revision
	// that the client has rejected after a restore; see SawEmptyRead.
	refused bool
}

// Stream returns the Name of a stream.
func Stream(name string) Name { return Name{name: name} }

// Key returns the Name of a key. An empty bucket means the default bucket.
func Key(bucket, key string) Name {
	return Name{bucket: cmp.Or(bucket, "default"), name: key}
}

// String names the stream or key in an error.
func (r Name) String() string {
	if r.bucket == "" {
		return fmt.Sprintf("stream %q", r.name)
	}
	return fmt.Sprintf("key %q of bucket %q", r.name, r.bucket)
}

// Expectation is the revision that an operation expects of a stream or key. It is 0 if the operation accepts any
// revision, or expects that the stream or key does not exist.
type Expectation struct {
	Of       Name
	revision uint64
}

// CheckRevisions fails with epoch_changed if an operation expects a revision that the client has not seen in the given
// epoch. Such a revision may come from before a restore.
func (e *Tracker) CheckRevisions(epoch event.Epoch, encoded []byte) (err error) {
	if !e.Moved() {
		return nil
	}
	earlier := map[Name]uint64{} // counts this commit's earlier appends to each stream
	for _, op := range DecodeOps(encoded) {
		for _, x := range ExpectationsOf(op) {
			if x.revision > e.highest(epoch, x.Of)+earlier[x.Of] {
				x.Of.refused = true
				e.Saw(epoch, x.Of, x.revision)
				err = event.Errorf(event.CodeEpochChanged,
					"the cluster was restored or replaced, so revision %d of %s may mean another state; read it again with this client", x.revision, x.Of)
			} else if op.GetAppend() != nil {
				earlier[x.Of]++
			}
		}
	}
	return err
}

// CheckEffects fails if a handler's effects expect a revision that may date from before a restore; see
// CheckRevisions. It checks against the current epoch, because the cluster itself refuses a delivery of an earlier
// epoch.
func (e *Tracker) CheckEffects(encoded []byte) error {
	if !e.Moved() {
		return nil
	}
	e.mu.Lock()
	epoch := e.current
	e.mu.Unlock()
	return e.CheckRevisions(epoch, encoded)
}

// SawEffects records the stream revisions that result from a handler's committed appends. The handler can compute these
// revisions without another read.
func (e *Tracker) SawEffects(epoch event.Epoch, encoded []byte) {
	if !e.Moved() {
		return
	}
	heads := map[Name]uint64{}
	for _, op := range DecodeOps(encoded) {
		if op.GetAppend() != nil {
			x := ExpectationsOf(op)[0]
			heads[x.Of] = max(heads[x.Of], x.revision) + 1
			e.Saw(epoch, x.Of, heads[x.Of])
		}
	}
}

// AdmitEffects is CheckEffects for a step. The result of its commit is not known here, so it records the
// revisions that its appends will make at once.
func (e *Tracker) AdmitEffects(ops [][]byte) error {
	if !e.Moved() {
		return nil
	}
	epoch, encoded := e.Of(new(event.Epoch)), slices.Concat(ops...)
	if err := e.CheckRevisions(epoch, encoded); err != nil {
		return err
	}
	e.SawEffects(epoch, encoded)
	return nil
}

// SawEmptyRead lets a program append to a stream again after a restore, even if its read of the stream found no events.
// That happens if the program reads only the events after its own snapshot.
//
// The snapshot may date from before the restore, so the program must get one error that tells it about the restore. An
// empty read therefore allows only the expected revisions that the client has already rejected once.
func (e *Tracker) SawEmptyRead(epoch event.Epoch, stream string) {
	if e.Moved() {
		e.Saw(epoch, Stream(stream), e.highest(epoch, Name{name: stream, refused: true}))
	}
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
		list = append(list, Expectation{Stream(stream), op.Append.GetRevision()})
	case *edriv1.Op_CheckStream:
		list = append(list, Expectation{Stream(op.CheckStream.Stream), op.CheckStream.GetRevision()})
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
	return Expectation{Of: Key(step.GetGet().GetBucket(), step.GetGet().GetKey())}
}

// conditionalKeyOp is an operation that can require a key to have a given revision: a put, a delete or a comparison.
type conditionalKeyOp interface {
	GetBucket() string
	GetKey() string
	GetRevision() uint64
}

func keyExpectation(op conditionalKeyOp) Expectation {
	return Expectation{Key(op.GetBucket(), op.GetKey()), op.GetRevision()}
}
