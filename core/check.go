package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// CommitInfo is the result of CheckCommit.
type CommitInfo struct {
	Epoch         event.Epoch // zero means the commit is valid in any epoch
	Session       uint64      // the client session that makes retries safe; 0 if there is none
	FirstSequence uint64
	Sequence      uint64
	Each          bool
	Ops           int
	Appends       int
	Held          bool // the leader must check some operations before they enter the Raft log, see admit.go

	fingerprints []byte // hashes for duplicate detection: 24 bytes for each appended event, in order
}

// CheckCommit validates an encoded edri.v1.Commit on the node that receives it, without decoding events into memory.
// State.Apply can execute every commit that passes. This function refuses the operations of state machines; use
// Mux.CheckCommit for them.
//
// Errors are *event.Error. A single violation has the code invalid or too_large.
// If a commit's only operation is invalid, the error is that
// operation's error. With several operations, the error is check_failed and lists all violations. A refused commit is
// not executed and uses up no sequence number of its client session.
func CheckCommit(b []byte, limits event.Limits) (CommitInfo, error) {
	return (*Mux)(nil).CheckCommit(b, limits)
}

// CheckCommit is like the package-level function CheckCommit, but also accepts the operations of m's state machines.
func (m *Mux) CheckCommit(b []byte, limits event.Limits) (CommitInfo, error) {
	if len(b) > limits.Commit {
		return CommitInfo{}, event.TooLarge("commit in bytes", int64(len(b)), int64(limits.Commit))
	}
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	n, err := c.Decode(b, limits.Ops)
	if n > limits.Ops {
		return CommitInfo{}, event.TooLarge("operations of a commit", int64(n), int64(limits.Ops))
	}
	if err != nil {
		return CommitInfo{}, event.Errorf(event.CodeInvalid, "decode commit: %v", err)
	}
	if err := checkHeader(&c); err != nil {
		return CommitInfo{}, err
	}
	if weight := m.weight(c.Ops); weight > limits.Ops {
		return CommitInfo{}, event.TooLarge("operations of a commit, those within its operations included", int64(weight), int64(limits.Ops))
	}
	fingerprints, err := m.checkOps(&c, limits)
	if err != nil {
		return CommitInfo{}, err
	}
	info := CommitInfo{
		Session: c.Session, FirstSequence: c.First, Sequence: c.Sequence,
		Each: c.Each, Ops: n, Appends: c.Appends, fingerprints: fingerprints, Held: m.holds(c.Ops),
	}
	copy(info.Epoch[:], c.Epoch)
	return info, nil
}

// CheckSealed verifies that State.Apply can decode a commit from another node. That node has already validated the
// commit and added its Seal. CheckSealed sets only the fields Session, Sequence and Held of the result.
func (m *Mux) CheckSealed(sealed []byte) (CommitInfo, error) {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if err := codec.DecodeSealed(&c, sealed); err != nil {
		return CommitInfo{}, err
	}
	for _, o := range c.Ops {
		_, known := m.find(o.Number)
		if o.Number >= ops.MachineFirst && !known && !isInternal(o.Number) {
			return CommitInfo{}, fmt.Errorf("unknown operation %d", o.Number)
		}
	}
	return CommitInfo{Session: c.Session, Sequence: c.Sequence, Held: m.holds(c.Ops)}, nil
}

// weight counts operations, including nested operations.
func (m *Mux) weight(list []codec.Op) int {
	weight := 0
	for _, o := range list {
		weight++
		if o.Number < ops.MachineFirst {
			continue
		}
		if e, ok := m.find(o.Number); ok && e.columns().weight != nil {
			weight += max(e.columns().weight(o.Body), 1) - 1
		}
	}
	return weight
}

func checkHeader(c *codec.Commit) error {
	switch {
	case len(c.Epoch) != 0 && len(c.Epoch) != len(event.Epoch{}):
		return event.Errorf(event.CodeInvalid, "epoch has %d bytes, want %d", len(c.Epoch), len(event.Epoch{}))
	case c.Sealed:
		return event.Errorf(event.CodeInvalid, "fingerprints, waiter and the fields after them are set by the server")
	case c.Session == 0 && (c.Sequence != 0 || c.First != 0 || c.Acked != 0):
		return event.Errorf(event.CodeInvalid, "sequence %d without a session", max(c.Sequence, c.First, c.Acked))
	case c.Session != 0 && c.Sequence == 0:
		return event.Errorf(event.CodeInvalid, "session %d without a sequence; the first is 1", c.Session)
	case c.First > c.Sequence:
		return event.Errorf(event.CodeInvalid, "first_sequence %d is above sequence %d", c.First, c.Sequence)
	case c.Session != 0 && c.Acked >= c.First:
		return event.Errorf(event.CodeInvalid, "acked_through %d is not below first_sequence %d", c.Acked, c.First)
	case c.Sequence == 1<<64-1:
		return event.Errorf(event.CodeInvalid, "sequence %d is out of range", c.Sequence)
	}
	return nil
}

// checkOps validates every operation. It returns the hashes by which duplicates of the appended events are detected.
func (m *Mux) checkOps(c *codec.Commit, limits event.Limits) ([]byte, error) {
	var fingerprints []byte
	if c.Appends > 0 {
		fingerprints = make([]byte, 0, c.Appends*codec.FingerprintBytes)
	}
	var violations []event.Violation
	for i, o := range c.Ops {
		var err *event.Error
		switch {
		case o.Solo() && (len(c.Ops) > 1 || c.Each):
			err = event.Errorf(event.CodeInvalid, "operation %d must be alone in its commit", o.Number)
		case o.Number == ops.Append:
			fingerprints, err = checkAppend(fingerprints, o.Body, limits)
		default:
			if err = m.checkOp(c, o, limits); err == nil {
				err = m.checkGuard(c, i)
			}
		}
		if err != nil {
			violations = append(violations, event.Violation{Op: i, Err: err})
		}
	}
	if err := failure(violations, len(c.Ops)); err != nil {
		return nil, err
	}
	return fingerprints, nil
}

func checkAppend(fingerprints, body []byte, limits event.Limits) ([]byte, *event.Error) {
	a, err := codec.DecodeAppend(body)
	if err != nil {
		return fingerprints, event.Errorf(event.CodeInvalid, "decode append: %v", err)
	}
	if a.Event == nil {
		return fingerprints, event.Errorf(event.CodeInvalid, "an append without an event")
	}
	h, err := event.CheckEncoded(a.Event, limits.EventData)
	if err != nil {
		return fingerprints, event.AsError(err)
	}
	stream := a.Stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if err := checkStream(stream, event.MaxStreamBytes); err != nil {
		return fingerprints, err
	}
	if err := event.CheckUnreserved(stream, h.Type); err != nil {
		return fingerprints, event.AsError(err)
	}
	return h.Fingerprint().AppendTo(fingerprints), nil
}

func (m *Mux) checkOp(c *codec.Commit, o codec.Op, limits event.Limits) *event.Error {
	switch {
	case o.Number == ops.OpenSession:
		if c.Session != 0 {
			return event.Errorf(event.CodeInvalid, "open_session in a commit of session %d", c.Session)
		}
		return invalidWire("open_session", codec.DecodeEmpty(o.Body))
	case o.Number == ops.OpenProducer:
		name, err := codec.DecodeProducer(o.Body)
		if err != nil {
			return invalidWire("open_producer", err)
		}
		if c.Session != 0 {
			return event.Errorf(event.CodeInvalid, "open_producer in a commit of session %d", c.Session)
		}
		return checkName("producer", name, limits)
	case o.Number == ops.DeleteProducer:
		name, err := codec.DecodeProducer(o.Body)
		if err != nil {
			return invalidWire("delete_producer", err)
		}
		// Ignore the configured limit on names, so that a producer created under a higher limit can be deleted.
		return event.AsError(event.CheckName("producer", name))
	case o.Number == ops.CloseSession:
		if c.Session == 0 {
			return event.Errorf(event.CodeInvalid, "close_session in a commit without session")
		}
		return invalidWire("close_session", codec.DecodeEmpty(o.Body))
	case ops.OfCluster(o.Number):
		return event.Errorf(event.CodeInvalid, "operation %d is the cluster's own", o.Number)
	}
	e, ok := m.find(o.Number)
	if !ok {
		return event.Errorf(event.CodeInvalid, "unknown operation %d", o.Number)
	}
	err := event.AsError(e.checkBody(o.Body))
	if err == nil && len(c.Ops) > 1 && !c.Each {
		err = e.aloneWith(o.Body)
	}
	return err
}

// checkName checks a name against the configured limit and the rules of names.
func checkName(what string, name []byte, limits event.Limits) *event.Error {
	if len(name) > limits.Name {
		return event.TooLarge(what+" name in bytes", int64(len(name)), int64(limits.Name))
	}
	return event.AsError(event.CheckName(what, name))
}

func invalidWire(what string, err error) *event.Error {
	if err == nil {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "decode %s: %v", what, err)
}

// failure combines the errors of a commit's operations into one error. It returns nil if there are none.
func failure(violations []event.Violation, ops int) *event.Error {
	switch {
	case len(violations) == 0:
		return nil
	case ops == 1:
		return violations[0].Err
	}
	err := event.Errorf(event.CodeCheckFailed, "%d of %d operations do not hold", len(violations), ops)
	err.Violations = violations
	return err
}
