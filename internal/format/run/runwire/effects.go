package runwire

import (
	"cmp"
	"fmt"
	"sync"
	"uuid"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	intwire "github.com/edri-io/edri/internal/format/wire"
)

// EncodeEffects encodes each effect as one element of Commit.ops. The order is: checks, cancellations, appends, key
// changes, and then starts and signals.
func EncodeEffects(effects *effect.Effects) ([][]byte, error) {
	count := effects.Len()
	encoded := make([][]byte, 0, count)
	for len(encoded) < count {
		op, err := encodeEffect(effects, len(encoded))
		if err != nil && count > 1 {
			err = fmt.Errorf("check operation %d: %w", len(encoded), err)
		}
		if err != nil {
			return nil, err
		}
		encoded = append(encoded, op)
	}
	return encoded, nil
}

func encodeEffect(effects *effect.Effects, i int) ([]byte, error) {
	if i < len(effects.Checks) {
		return EncodeStreamCheck(effects.Checks[i])
	}
	i -= len(effects.Checks)
	if i < len(effects.Cancels) {
		c := effects.Cancels[i]
		return EncodeOp(ops.CancelLater, &edriv1.CancelLater{Source: c.Source, Id: c.ID, MissingOk: true})
	}
	i -= len(effects.Cancels)
	if n := len(effects.Appends) + len(effects.Keys); i >= n {
		return encodeRunChange(&effects.Runs[i-n])
	}
	if n := len(effects.Appends); i >= n {
		return encodeKeyChange(effects.Keys[i-n])
	}
	a := &effects.Appends[i]
	e, err := WithID(a.Event)
	if err != nil {
		return nil, err
	}
	if !a.IsDelayed() {
		op, err := EncodeAppend(a.Stream, a.Expected, &e)
		if err != nil || !a.FailIfDuplicate {
			return op, err
		}
		return withFailIfDuplicate(op), nil
	}
	named := *a
	named.Event = e
	later, err := laterMessage(&named)
	if err != nil {
		return nil, err
	}
	return EncodeOp(ops.AppendLater, later)
}

// withFailIfDuplicate sets the option fail_if_duplicate of an append, which is encoded as an element of Commit.ops.
func withFailIfDuplicate(element []byte) []byte {
	const commitOps, failIfDuplicate = 7, 5
	return intwire.Rewrite(element, commitOps, func(op []byte) []byte {
		return intwire.Rewrite(op, ops.Append, func(body []byte) []byte {
			return intwire.Insert(body, failIfDuplicate, intwire.AppendBool(nil, failIfDuplicate, true))
		})
	})
}

func encodeKeyChange(k effect.KeyChange) ([]byte, error) {
	k.Bucket = cmp.Or(k.Bucket, effect.DefaultBucket)
	switch {
	case k.CheckOnly && k.Expected == nil:
		return nil, event.Errorf(event.CodeInvalid, "the check of key %q needs an expected revision", k.Key)
	case k.CheckOnly:
		revision := &edriv1.CompareKey_Revision{Revision: uint64(*k.Expected)}
		return EncodeOp(ops.CompareKey, &edriv1.CompareKey{Bucket: k.Bucket, Key: k.Key, Condition: revision})
	case k.Delete:
		return EncodeOp(ops.DeleteKey, &edriv1.DeleteKey{Bucket: k.Bucket, Key: k.Key, Revision: (*uint64)(k.Expected)})
	}
	return EncodeOp(ops.PutKey, PutKey(&k))
}

func laterMessage(a *effect.Append) (*edriv1.AppendLater, error) {
	if a.Expected != event.ExpectAny {
		return nil, event.Errorf(event.CodeInvalid, "expected: a delayed event takes no condition on its stream")
	}
	if year := a.At.UTC().Year(); a.Delay <= 0 && (year < 1970 || year > 2199) {
		return nil, event.Errorf(event.CodeInvalid, "at: is not within 1970 and 2199")
	}
	e, err := eventMessage(&a.Event)
	m := &edriv1.AppendLater{Stream: a.Stream, Event: e, IdPerTime: a.IDPerTime}
	if a.Delay > 0 {
		m.Delay = int64(a.Delay)
	} else {
		m.At = a.At.UnixNano()
	}
	return m, err
}

func encodeRunChange(c *effect.RunChange) ([]byte, error) {
	switch {
	case (c.Cancel || c.Terminate) && (c.Workflow != "" || c.Signal != "" || c.Cancel == c.Terminate):
		return nil, event.Errorf(event.CodeInvalid, "run %q: use separate changes to start, signal, cancel or terminate a run", c.ID)
	case c.Cancel:
		return EncodeOp(ops.CancelRun, &edriv1.CancelRun{Id: c.ID, Reason: c.Reason})
	case c.Terminate:
		return EncodeOp(ops.TerminateRun, &edriv1.TerminateRun{Id: c.ID, Reason: c.Reason})
	}
	var signal *run.Signal
	if c.Signal != "" {
		signal = &run.Signal{Name: c.Signal, Input: c.SignalInput}
	}
	if c.Workflow == "" {
		return EncodeOp(ops.SignalRun, &edriv1.SignalRun{Id: c.ID, Signal: SignalMessage(signal)})
	}
	start := run.Start{
		ID: c.ID, Type: c.Workflow, Input: c.Input, Attributes: c.Attributes, Priority: c.Priority, Correlation: c.Correlation, Signal: signal,
		Cause: c.Cause, PassSignal: c.PassSignal, SameWorkflow: c.SameWorkflow,
	}
	if signal != nil {
		start.Conflict = run.ConflictUse
	}
	if c.Once {
		start.Conflict, start.Reuse, start.SameWorkflow = run.ConflictUse, run.ReuseNever, true
	}
	m, err := startMessage(start)
	if err != nil {
		return nil, err
	}
	return EncodeOp(ops.StartRun, m)
}

// WithID gives the event an id if it has none, so that the cluster detects a duplicate if the event is sent again.
func WithID(e event.Event) (event.Event, error) {
	if e.ID != "" {
		return e, nil
	}
	e.ID = uuid.NewV7().String()
	return e, nil
}

// EncodeAppend returns the operation that appends e to a stream. If stream is empty, the event's subject is used,
// or else its source. An event that only the cluster itself may append is refused.
func EncodeAppend(stream string, expected event.Expected, e *event.Event) ([]byte, error) {
	if stream != "" {
		if err := event.CheckStream("stream", stream); err != nil {
			return nil, err
		}
	}
	if err := event.CheckUnreserved(cmp.Or(stream, e.Subject, e.Source), e.Type); err != nil {
		return nil, err
	}
	if expected < event.ExpectExists {
		return nil, event.Errorf(event.CodeInvalid, "expected %d: not any, exists or a revision", expected)
	}
	scratch, _ := scratches.Get().(*[]byte)
	var err error
	if *scratch, err = event.AppendValid((*scratch)[:0], e); err != nil {
		return nil, err
	}
	// overhead is an upper bound for the protobuf tags and lengths of the fields "op", "append", "stream",
	// "expected" and "event".
	const overhead = 6 * 8
	encoded := make([]byte, 0, len(*scratch)+len(stream)+overhead)
	encoded = wire.AppendAppendOp(encoded, stream, int64(expected), *scratch)
	if cap(*scratch) <= maxScratch {
		scratches.Put(scratch)
	}
	return encoded, nil
}

// EncodeStreamCheck encodes the operation check_stream, which requires that a stream exists or is at a revision.
func EncodeStreamCheck(check effect.StreamCheck) ([]byte, error) {
	if err := event.CheckStream("stream", check.Stream); err != nil {
		return nil, err
	}
	m := &edriv1.CheckStream{Stream: check.Stream}
	switch {
	case check.Expected == event.ExpectExists:
		m.Expected = &edriv1.CheckStream_Exists{Exists: true}
	case check.Expected >= 0:
		m.Expected = &edriv1.CheckStream_Revision{Revision: uint64(check.Expected)}
	default:
		return nil, event.Errorf(event.CodeInvalid, "the check of stream %q needs a revision or exists", check.Stream)
	}
	return EncodeOp(ops.CheckStream, m)
}

// scratches pools the buffers in which an event is encoded before it is copied into its operation.
var scratches = sync.Pool{New: func() any { return new([]byte) }}

const maxScratch = 64 << 10

// PutKey converts a change that sets a key's value to its protobuf message.
func PutKey(k *effect.KeyChange) *edriv1.PutKey {
	m := &edriv1.PutKey{
		Bucket: k.Bucket, Key: k.Key, Value: k.Value, ContentType: k.ContentType, Revision: (*uint64)(k.Expected),
	}
	switch k.TTL {
	case 0:
	case effect.NoTTL:
		m.Ttl = proto.Int64(0)
	default:
		m.Ttl = proto.Int64(int64(k.TTL))
	}
	return m
}

// EncodeOp encodes m as one element of Commit.ops. number is the operation's field number in edri.v1.Op.
func EncodeOp(number int32, m proto.Message) ([]byte, error) {
	body, err := proto.Marshal(m)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "encode operation: %v", err) // a string is not UTF-8
	}
	return wire.AppendOp(nil, number, body, nil), nil
}
