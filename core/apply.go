package core

import (
	"errors"
	"fmt"
	"math"
	"runtime/debug"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Apply executes the commits of one committed Raft entry, in order, and returns an outcome for each commit. It skips an
// entry that was applied before, and returns no outcomes for it. The caller must not modify the entry's bytes, because
// the events refer to them until they are written to disk.
//
// The node must stop after an error. The error wraps ErrUndecodable, ErrPanic or store.ErrCorrupt, or is a storage
// error. The State then refuses all further entries. The entries since the last call of Publish are lost, and must be
// applied again from the log.
func (c *State) Apply(index, term uint64, entry []byte) ([]Outcome, error) {
	if c.err != nil || index <= c.meta.Index {
		return nil, c.err
	}
	outcomes, err := c.guardedEntry(entry)
	if err != nil {
		c.err = fmt.Errorf("apply entry %d: %w", index, err)
		return nil, c.err
	}
	c.endHash(index, term)
	c.advance(index, term)
	return outcomes, nil
}

// ApplyConfiguration applies a Raft entry that changes the cluster's membership. It stores the configuration in Raft's
// encoding, and records the given index and term as applied.
func (c *State) ApplyConfiguration(index, term uint64, configuration []byte) error {
	if c.err != nil || index <= c.meta.Index {
		return c.err
	}
	c.hashConfiguration(configuration)
	c.tx.Put(c.tables.meta, configurationKey, append(be8(index), configuration...))
	c.endHash(index, term)
	c.advance(index, term)
	return nil
}

func (c *State) advance(index, term uint64) {
	c.meta.Index, c.meta.Term = index, term
	c.changed = true
}

// ErrPanic says that applying an entry broke an invariant. The panic is turned into an error, because Raft would report
// success to the caller if the applying goroutine panicked.
var ErrPanic = errors.New("apply panicked")

func (c *State) guardedEntry(b []byte) (outcomes []Outcome, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v\n%s", ErrPanic, r, debug.Stack())
		}
	}()
	return c.applyEntry(b)
}

func (c *State) applyEntry(b []byte) ([]Outcome, error) {
	e, err := DecodeEntry(b)
	if err != nil {
		return nil, err
	}
	if e.Feature > c.featureLevel {
		return nil, TooOld(e.Feature, c.featureLevel)
	}
	c.beginHash()
	c.beginReactions()
	c.now = e.Now
	c.meta.Stamp = max(c.meta.Stamp, e.Stamp)
	c.entryEpoch = e.Epoch
	c.entryFirst = c.meta.Mark.Last + 1
	c.fingerprints = c.fingerprints[:0]
	outcomes := make([]Outcome, 0, e.Len())
	c.results = make([]byte, 0, 64*e.Len())
	for len(outcomes) < e.Len() {
		some := c.commits[:min(len(c.commits), e.Len()-len(outcomes))]
		if err := decodeSome(some, &e); err != nil {
			return nil, fmt.Errorf("commits from %d on: %w", len(outcomes), err)
		}
		if c.tx.Cold() {
			c.prefetchRows(some)
		}
		c.window.prefetch(some)
		for i := range some {
			o, err := c.applyCommit(&some[i])
			if err != nil {
				return nil, fmt.Errorf("commit %d: %w", len(outcomes), err)
			}
			outcomes = append(outcomes, o)
		}
	}
	return outcomes, c.keepFingerprints()
}

// decodeSome decodes the next len(dst) commits of the entry into dst.
func decodeSome(dst []commit, e *Entry) error {
	for i := range dst {
		b, _ := e.next()
		if err := decodeSealed(&dst[i], b); err != nil {
			return fmt.Errorf("%w: %w", ErrUndecodable, err)
		}
	}
	return nil
}

// applyCommit executes a commit if its epoch and its client session are valid. It also refuses a commit that was
// checked against outdated permissions or event types.
func (c *State) applyCommit(m *commit) (Outcome, error) {
	if err := c.checkEpoch(m); err != nil {
		return c.refuse(m, err), nil
	}
	if m.session == 0 {
		if err := c.outdated(m, nil); err != nil {
			return c.refuseOutdated(m, err), nil
		}
		if err := c.checkUnsearched(m); err != nil {
			return c.refuse(m, err), nil
		}
		result, err := c.execute(m, nil)
		return Outcome{Waiter: m.waiter, Result: result}, err
	}
	s := c.sessions.byID[m.session]
	if s == nil {
		return c.refuse(m, event.Errorf(event.CodeSessionExpired, "session %d is not open", m.session)), nil
	}
	if !s.serves(m.principal) {
		return c.refuse(m, event.Errorf(event.CodeSessionExpired, "session %d was opened by somebody else", m.session)), nil
	}
	s.used = c.meta.Stamp
	s.acknowledge(m.acked)
	c.sessions.touch(s)
	if m.first != s.last+1 {
		return c.outOfSequence(m, s), nil
	}
	if m.afterSuccess && !s.lastSucceeded() {
		return c.refuse(m, event.Errorf(event.CodeUnavailable, "sequence %d of session %d follows a commit that has failed, or whose result is no longer kept", m.first, s.id)), nil
	}
	if err := c.outdated(m, s); err != nil {
		return c.refuseOutdated(m, err), nil
	}
	if err := c.checkUnsearched(m); err != nil {
		return c.refuse(m, err), nil
	}
	result, err := c.execute(m, s)
	if err != nil {
		return Outcome{}, err
	}
	s.last = m.sequence
	s.keep(m.first, m.sequence, result)
	return Outcome{Waiter: m.waiter, Session: m.session, Sequence: m.sequence, Result: result}, nil
}

// decodeSealed decodes a commit from a Raft entry, including the fields that the receiving node has added (see Seal).
// Nodes of this version always add these fields, and send only commits that pass CheckCommit.
func decodeSealed(m *commit, b []byte) error {
	if _, err := m.decode(b, math.MaxInt); err != nil {
		return err
	}
	if len(m.fingerprints) != m.appends*fingerprintBytes {
		return fmt.Errorf("%d bytes of fingerprints for %d appends", len(m.fingerprints), m.appends)
	}
	if m.session != 0 && (m.first == 0 || m.first > m.sequence || m.sequence == math.MaxUint64) {
		return fmt.Errorf("sequences %d to %d", m.first, m.sequence)
	}
	for _, o := range m.ops {
		if o.solo() && (len(m.ops) > 1 || m.each) {
			return fmt.Errorf("operation %d is not alone in its commit", o.number)
		}
	}
	return nil
}

// checkEpoch refuses commits of another epoch. A new leader's first command is exempt, because that command gives a new
// cluster its epoch.
func (c *State) checkEpoch(m *commit) *event.Error {
	if len(m.ops) == 1 && m.ops[0].number == ops.Lead {
		return nil
	}
	if c.entryEpoch != c.meta.Epoch {
		return event.Errorf(event.CodeEpochChanged, "the entry is of epoch %s, the cluster is of %s", c.entryEpoch, c.meta.Epoch)
	}
	if len(m.epoch) > 0 && string(m.epoch) != string(c.meta.Epoch[:]) {
		return event.Errorf(event.CodeEpochChanged, "the commit is of epoch %x, the cluster is of %s", m.epoch, c.meta.Epoch)
	}
	return nil
}

// checkUnsearched refuses a commit whose duplicates could go unnoticed. The commit's sender has searched for duplicates
// only below the position m.unsearched. So the cluster's own duplicate detection, which covers only recent events, must
// reach back to that position.
func (c *State) checkUnsearched(m *commit) *event.Error {
	if m.unsearched == 0 || c.window.floor <= m.unsearched {
		return nil
	}
	err := event.Errorf(event.CodeCompacted, "the events were looked for before position %d, and the deduplication window begins at %d", m.unsearched, c.window.floor)
	err.First = event.Position(c.window.floor)
	return err
}

// outOfSequence answers a commit that does not have the next sequence number of its client session. If the commit is a
// retry, the answer is the stored result. The commit is not executed, and uses up no sequence number.
func (c *State) outOfSequence(m *commit, s *session) Outcome {
	switch {
	case m.first > s.last:
		return c.refuse(m, event.Errorf(event.CodeUnavailable, "sequence %d of session %d came before %d, which is expected next", m.first, s.id, s.last+1))
	case m.sequence > s.last:
		return c.refuse(m, event.Errorf(event.CodeInvalid, "sequences %d to %d of session %d overlap those executed, up to %d", m.first, m.sequence, s.id, s.last))
	}
	r, ok := s.covering(m.sequence)
	switch {
	case !ok:
		return c.refuse(m, event.Errorf(event.CodeOutcomeUnknown, "sequence %d of session %d was executed; its result is no longer kept", m.sequence, s.id))
	case r.first != m.first || r.sequence != m.sequence:
		return c.refuse(m, event.Errorf(event.CodeInvalid, "sequences %d to %d of session %d were executed as part of %d to %d", m.first, m.sequence, s.id, r.first, r.sequence))
	}
	start := len(c.results)
	c.results = append(c.results, r.bytes...)
	return Outcome{Waiter: m.waiter, Session: m.session, Sequence: m.sequence, Result: c.resultSince(start)}
}

// refuse makes the outcome of a commit that was not executed.
func (c *State) refuse(m *commit, err *event.Error) Outcome {
	start := len(c.results)
	c.results = c.appendResult(c.results, m.session, m.sequence, c.meta.Mark.Last, nil, err)
	return Outcome{Waiter: m.waiter, Session: m.session, Sequence: m.sequence, Result: c.resultSince(start)}
}

// refuseOutdated refuses a commit that was checked against outdated information, such as old permissions. The outcome
// says that the commit must be checked again.
func (c *State) refuseOutdated(m *commit, err *event.Error) Outcome {
	o := c.refuse(m, err)
	o.Outdated = true
	return o
}

// resultSince returns the bytes of c.results from the given offset on. All outcomes of a Raft entry share that buffer.
// This is safe, because its bytes are never overwritten.
func (c *State) resultSince(start int) []byte {
	return c.results[start:len(c.results):len(c.results)]
}

// execute runs the operations of a commit that has passed the checks of applyCommit, and returns its result.
func (c *State) execute(m *commit, s *session) ([]byte, error) {
	c.opResults = c.opResults[:0]
	c.principal, c.cause, c.first = string(m.principal), 0, 0
	c.copies.origins = nil
	c.together = m.ops
	if m.each {
		c.together = nil
	}
	began := c.savepoint()
	var violations []event.Violation
	appends, executed := 0, len(m.ops)
	refusals, err := parseRefusals(m.refused)
	if err != nil {
		return nil, err
	}
	for i, o := range m.ops {
		var r opResult
		var err error
		c.refusals, refusals = refusalsOf(i, refusals)
		if o.number == ops.Append {
			f := event.ParseFingerprint(m.fingerprints[appends*fingerprintBytes:])
			appends++
			r, err = c.applyAppend(o.body, &f)
		} else {
			r, err = c.applyOp(m, o, s)
			c.origin = ""
		}
		if err != nil {
			var failed *event.Error
			if !errors.As(err, &failed) {
				return nil, fmt.Errorf("operation %d: %w", i, err)
			}
			if m.each {
				r = opResult{kind: resultError, err: failed}
			} else {
				violations = append(violations, event.Violation{Op: i, Err: failed})
			}
			if _, guards := c.mux.guardOf(m.ops); guards && i == 0 {
				executed = 1
				break
			}
		}
		c.opResults = append(c.opResults, r)
	}
	failed := failure(violations, executed)
	if failed == nil {
		if err := c.passGuard(m.ops); err != nil {
			return nil, err
		}
		c.merge()
	} else {
		c.discard(began)
	}
	start := len(c.results)
	c.results = c.appendResult(c.results, m.session, m.sequence, c.meta.Mark.Last, c.opResults, failed)
	return c.resultSince(start), nil
}

// applyOp executes any operation other than an append.
func (c *State) applyOp(m *commit, o op, s *session) (opResult, error) {
	switch {
	case ops.OfCluster(o.number):
		return opResult{}, c.applyInternal(o)
	case o.number >= ops.MachineFirst:
		return c.applyMachine(o, &m.granted, len(m.ops) == 1 && !m.each)
	case o.number == ops.OpenSession:
		return c.openSession(m.principal)
	case o.number == ops.OpenProducer:
		return c.openProducer(o.body)
	case o.number == ops.CloseSession:
		return c.closeSession(s)
	case o.number == ops.DeleteProducer:
		return opResult{}, c.deleteProducer(o.body)
	}
	return opResult{}, fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.number)
}

// applyMachine executes an operation of a state machine. The operation runs in a nested transaction, so that a failure
// leaves no changes.
//
// If it is the commit's only operation (alone), it writes directly to the commit's transaction, which is discarded
// after a failure.
func (c *State) applyMachine(o op, granted *Granted, alone bool) (opResult, error) {
	e, ok := c.mux.find(o.number)
	if !ok {
		return opResult{}, fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.number)
	}
	if c.overlay == nil {
		c.overlay = c.tx.Scratch()
	}
	began := c.savepoint()
	name := e.machine.Name
	tx := &c.operation
	*tx = Tx{core: c, tx: c.overlay, machine: name, table: c.tables.machines[name], granted: granted}
	if alone {
		raw, err := e.applyBody(tx, o.body)
		if err = c.remainingRefusal(err); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		return opResult{kind: resultRaw, raw: raw}, err
	}
	tx.tx = c.overlay.Scratch()
	raw, err := e.applyBody(tx, o.body)
	if err = c.remainingRefusal(err); err != nil {
		tx.tx.Discard()
		c.rollback(began)
		return opResult{}, fmt.Errorf("%s: %w", name, err)
	}
	tx.tx.Merge()
	return opResult{kind: resultRaw, raw: raw}, nil
}

func (c *State) nextIncarnation() uint64 {
	c.meta.Incarnation++
	return c.meta.Incarnation
}
