package client

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/encode"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/managers"
)

// Op is one operation of a commit.
type Op struct {
	encoded []byte // encoded as the protobuf field edri.v1.Commit.ops
	err     error
}

// AppendOp returns the operation that appends e to a stream. If stream is "", it uses the event's
// subject, or its source if there is no subject. An event without an ID gets a new one. The commit
// fails if the event is invalid, or reserved for the cluster itself (event.CheckUnreserved).
//
// The ID is part of the operation. If you commit the same Op twice, the second append is a duplicate.
func AppendOp(stream string, expected event.Expected, e event.Event) Op {
	e, err := runwire.WithID(e)
	if err != nil {
		return Op{err: err}
	}
	encoded, err := runwire.EncodeAppend(stream, expected, &e)
	return Op{encoded: encoded, err: err}
}

// CheckStreamOp returns the operation that fails its commit unless a stream is as expected, and appends nothing. The
// expected revision works as in AppendOp, but must not be event.ExpectAny. The check sees the earlier operations of its
// commit, and needs the right to read the stream.
//
// The stream is checked even if the commit's events are duplicates. Begin the commit with OnceOp if your
// program may send it again.
func CheckStreamOp(stream string, expected event.Expected) Op {
	encoded, err := runwire.EncodeStreamCheck(managers.StreamCheck{Stream: stream, Expected: expected})
	return Op{encoded: encoded, err: err}
}

// Appends returns the stream and the event that were given to AppendOp. The boolean result is false for any other
// operation, and for an invalid event.
func (o Op) Appends() (stream string, e event.Event, ok bool) {
	stream, encoded := wire.SplitAppendOp(o.encoded)
	e, err := event.DecodeEvent(encoded)
	return stream, e, err == nil
}

// Appended is an event's place in the journal and its stream.
type Appended struct {
	Position event.Position
	Revision event.Revision
	// Duplicate is true if the event was already stored, at Position. Revision is then 0.
	Duplicate bool
}

// OpResult is the result of one operation. An append sets Appended; operations on keys and runs set the other fields.
// Err is set only if Producer.Commit was told to let each operation fail separately.
type OpResult struct {
	Appended
	// Key is the result of a put or delete of a key. Txn is the result of a transaction.
	Key KeyChanged
	Txn *KeyTxnResult
	// Run is the run's number, for a start, a signal or another operation on a run. Started is true
	// if this start created the run.
	Run     uint64
	Started bool
	// Fired is the result of a TriggerOp, and Backfill is the batch number of a BackfillOp.
	Fired    Fired
	Backfill uint64
	Err      *event.Error

	warning    string        // the cluster's warning about the start of a run
	timeLeft   time.Duration // time until the deadline of a request that a linked cluster has claimed
	call       string        // id of the call that a claimed request belongs to
	bulkRepair uint64        // number of the started bulk repair
}

// Result is the result of a commit.
type Result struct {
	// Position is a journal position at which the commit has taken effect. Another client can pass it as a read's
	// MinPosition to see the commit's changes.
	Position event.Position
	// Results has one entry per operation, in order.
	Results []OpResult
}

func newResult(r *wire.CommitResult) (Result, error) {
	result := Result{
		Position: event.Position(r.Position),
		Results:  make([]OpResult, len(r.Ops)),
	}
	for i := range r.Ops {
		op := &r.Ops[i]
		if op.Error != nil {
			result.Results[i].Err = rpcerr.Decode(op.Error)
			continue
		}
		result.Results[i].Appended = Appended{
			Position:  event.Position(op.Position),
			Revision:  event.Revision(op.Revision),
			Duplicate: op.Duplicate,
		}
		result.Results[i].Key = KeyChanged{event.Position(op.KeyRevision), event.Position(op.KeyPrevious)}
		result.Results[i].Run, result.Results[i].Started = op.Run, op.Started
		result.Results[i].timeLeft, result.Results[i].call = time.Duration(op.TimeLeft), op.Call
		result.Results[i].bulkRepair = op.BulkRepair
		result.Results[i].warning = op.Warning
		result.Results[i].Backfill = op.Backfill
		if op.Fired != nil {
			var m edriv1.ScheduleFired
			if err := proto.Unmarshal(op.Fired, &m); err != nil {
				return result, err
			}
			result.Results[i].Fired = newFired(&m)
		}
		if op.Transaction != nil {
			var err error
			if result.Results[i].Txn, err = newKeyTxnResult(op.Transaction); err != nil {
				return result, err
			}
		}
	}
	return result, nil
}

// joinOps concatenates the encoded operations. It fails if an operation is invalid, or if the commit exceeds the
// highest limits that a node can have.
func joinOps(ops []Op) ([]byte, error) {
	if err := encode.CheckOpCount(len(ops)); err != nil {
		return nil, err
	}
	size := 0
	for i, op := range ops {
		if op.err != nil {
			return nil, encode.OpError(i, len(ops), op.err)
		}
		size += len(op.encoded)
	}
	if err := encode.CheckCommitSize(size); err != nil {
		return nil, err
	}
	if len(ops) == 1 {
		return ops[0].encoded, nil
	}
	joined := make([]byte, 0, size)
	for _, op := range ops {
		joined = append(joined, op.encoded...)
	}
	return joined, nil
}
