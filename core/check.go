package core

import (
	"fmt"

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
	var few [4]op
	c := commit{ops: few[:0]}
	n, err := c.decode(b, limits.Ops)
	if n > limits.Ops {
		return CommitInfo{}, event.TooLarge("operations of a commit", int64(n), int64(limits.Ops))
	}
	if err != nil {
		return CommitInfo{}, event.Errorf(event.CodeInvalid, "decode commit: %v", err)
	}
	if err := c.checkHeader(); err != nil {
		return CommitInfo{}, err
	}
	if weight := m.weight(c.ops); weight > limits.Ops {
		return CommitInfo{}, event.TooLarge("operations of a commit, those within its operations included", int64(weight), int64(limits.Ops))
	}
	fingerprints, err := m.checkOps(&c, limits)
	if err != nil {
		return CommitInfo{}, err
	}
	info := CommitInfo{
		Session: c.session, FirstSequence: c.first, Sequence: c.sequence,
		Each: c.each, Ops: n, Appends: c.appends, fingerprints: fingerprints, Held: m.holds(c.ops),
	}
	copy(info.Epoch[:], c.epoch)
	return info, nil
}

// CheckSealed verifies that State.Apply can decode a commit from another node. That node has already validated the
// commit and added its Seal. CheckSealed sets only the fields Session, Sequence and Held of the result.
func (m *Mux) CheckSealed(sealed []byte) (CommitInfo, error) {
	var few [4]op
	c := commit{ops: few[:0]}
	if err := decodeSealed(&c, sealed); err != nil {
		return CommitInfo{}, err
	}
	for _, o := range c.ops {
		_, known := m.find(o.number)
		if o.number >= ops.MachineFirst && !known && !isInternal(o.number) {
			return CommitInfo{}, fmt.Errorf("unknown operation %d", o.number)
		}
	}
	return CommitInfo{Session: c.session, Sequence: c.sequence, Held: m.holds(c.ops)}, nil
}

// weight counts operations, including nested operations.
func (m *Mux) weight(list []op) int {
	weight := 0
	for _, o := range list {
		weight++
		if o.number < ops.MachineFirst {
			continue
		}
		if e, ok := m.find(o.number); ok && e.columns().weight != nil {
			weight += max(e.columns().weight(o.body), 1) - 1
		}
	}
	return weight
}

func (c *commit) checkHeader() error {
	switch {
	case len(c.epoch) != 0 && len(c.epoch) != len(event.Epoch{}):
		return event.Errorf(event.CodeInvalid, "epoch has %d bytes, want %d", len(c.epoch), len(event.Epoch{}))
	case c.sealed:
		return event.Errorf(event.CodeInvalid, "fingerprints, waiter and the fields after them are set by the server")
	case c.session == 0 && (c.sequence != 0 || c.first != 0 || c.acked != 0):
		return event.Errorf(event.CodeInvalid, "sequence %d without a session", max(c.sequence, c.first, c.acked))
	case c.session != 0 && c.sequence == 0:
		return event.Errorf(event.CodeInvalid, "session %d without a sequence; the first is 1", c.session)
	case c.first > c.sequence:
		return event.Errorf(event.CodeInvalid, "first_sequence %d is above sequence %d", c.first, c.sequence)
	case c.session != 0 && c.acked >= c.first:
		return event.Errorf(event.CodeInvalid, "acked_through %d is not below first_sequence %d", c.acked, c.first)
	case c.sequence == 1<<64-1:
		return event.Errorf(event.CodeInvalid, "sequence %d is out of range", c.sequence)
	}
	return nil
}

// checkOps validates every operation. It returns the hashes by which duplicates of the appended events are detected.
func (m *Mux) checkOps(c *commit, limits event.Limits) ([]byte, error) {
	var fingerprints []byte
	if c.appends > 0 {
		fingerprints = make([]byte, 0, c.appends*fingerprintBytes)
	}
	var violations []event.Violation
	for i, o := range c.ops {
		var err *event.Error
		switch {
		case o.solo() && (len(c.ops) > 1 || c.each):
			err = event.Errorf(event.CodeInvalid, "operation %d must be alone in its commit", o.number)
		case o.number == ops.Append:
			fingerprints, err = checkAppend(fingerprints, o.body, limits)
		default:
			if err = m.checkOp(c, o, limits); err == nil {
				err = m.checkGuard(c, i)
			}
		}
		if err != nil {
			violations = append(violations, event.Violation{Op: i, Err: err})
		}
	}
	if err := failure(violations, len(c.ops)); err != nil {
		return nil, err
	}
	return fingerprints, nil
}

func checkAppend(fingerprints, body []byte, limits event.Limits) ([]byte, *event.Error) {
	a, err := decodeAppend(body)
	if err != nil {
		return fingerprints, event.Errorf(event.CodeInvalid, "decode append: %v", err)
	}
	if a.event == nil {
		return fingerprints, event.Errorf(event.CodeInvalid, "an append without an event")
	}
	h, err := event.CheckEncoded(a.event, limits.EventData)
	if err != nil {
		return fingerprints, event.AsError(err)
	}
	stream := a.stream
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

func (m *Mux) checkOp(c *commit, o op, limits event.Limits) *event.Error {
	switch {
	case o.number == ops.OpenSession:
		if c.session != 0 {
			return event.Errorf(event.CodeInvalid, "open_session in a commit of session %d", c.session)
		}
		return invalidWire("open_session", decodeEmpty(o.body))
	case o.number == ops.OpenProducer:
		name, err := decodeProducer(o.body)
		if err != nil {
			return invalidWire("open_producer", err)
		}
		if c.session != 0 {
			return event.Errorf(event.CodeInvalid, "open_producer in a commit of session %d", c.session)
		}
		return checkName("producer", name, limits)
	case o.number == ops.DeleteProducer:
		name, err := decodeProducer(o.body)
		if err != nil {
			return invalidWire("delete_producer", err)
		}
		// Ignore the configured limit on names, so that a producer created under a higher limit can be deleted.
		return event.AsError(event.CheckName("producer", name))
	case o.number == ops.CloseSession:
		if c.session == 0 {
			return event.Errorf(event.CodeInvalid, "close_session in a commit without session")
		}
		return invalidWire("close_session", decodeEmpty(o.body))
	case ops.OfCluster(o.number):
		return event.Errorf(event.CodeInvalid, "operation %d is the cluster's own", o.number)
	}
	e, ok := m.find(o.number)
	if !ok {
		return event.Errorf(event.CodeInvalid, "unknown operation %d", o.number)
	}
	err := event.AsError(e.checkBody(o.body))
	if err == nil && len(c.ops) > 1 && !c.each {
		err = e.aloneWith(o.body)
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
