package core

import (
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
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
	if c.err != nil || index <= c.applier.meta.Index {
		return nil, c.err
	}
	outcomes, err := c.applier.guardedEntry(entry)
	if err != nil {
		c.err = fmt.Errorf("apply entry %d: %w", index, err)
		return nil, c.err
	}
	c.applier.advance(index, term)
	return outcomes, nil
}

// ApplyConfiguration applies a Raft entry that changes the cluster's membership. It stores the configuration in Raft's
// encoding, and records the given index and term as applied.
func (c *State) ApplyConfiguration(index, term uint64, configuration []byte) error {
	if c.err != nil || index <= c.applier.meta.Index {
		return c.err
	}
	c.applier.applyConfiguration(index, configuration)
	c.applier.advance(index, term)
	return nil
}

func (c *applier) applyConfiguration(index uint64, configuration []byte) {
	c.hash.Begin(&c.meta)
	c.results = nil // drop the values of the previous entry
	c.recent.BeginEntry(c.meta.Mark.Last + 1)
	c.hash.Row(c.tables.Meta, rows.ConfigurationKey, configuration, false)
	c.tx.Put(c.tables.Meta, rows.ConfigurationKey, append(rows.BE8(index), configuration...))
}

// ErrPanic says that applying an entry broke an invariant. The panic is turned into an error, because Raft would report
// success to the caller if the applying goroutine panicked.
var ErrPanic = errors.New("apply panicked")

func (c *applier) guardedEntry(b []byte) (outcomes []Outcome, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: %v\n%s", ErrPanic, r, debug.Stack())
		}
	}()
	return c.applyEntry(b)
}

func (c *applier) applyEntry(b []byte) ([]Outcome, error) {
	e, err := codec.DecodeEntry(b)
	if err != nil {
		return nil, err
	}
	if e.Feature > c.featureLevel {
		return nil, TooOld(e.Feature, c.featureLevel)
	}
	c.hash.Begin(&c.meta)
	c.beginReactions()
	c.now = e.Now
	c.meta.Stamp = max(c.meta.Stamp, e.Stamp)
	c.entryEpoch = e.Epoch
	c.recent.BeginEntry(c.meta.Mark.Last + 1)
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
		c.recent.Prefetch(some)
		for i := range some {
			o, err := c.applyCommit(&some[i])
			if err != nil {
				return nil, fmt.Errorf("commit %d: %w", len(outcomes), err)
			}
			outcomes = append(outcomes, o)
		}
	}
	return outcomes, c.recent.EndEntry(&c.meta)
}

// decodeSome decodes the next len(dst) commits of the entry into dst.
func decodeSome(dst []codec.Commit, e *codec.Entry) error {
	for i := range dst {
		b, _ := e.Next()
		if err := codec.DecodeSealed(&dst[i], b); err != nil {
			return fmt.Errorf("%w: %w", ErrUndecodable, err)
		}
	}
	return nil
}

// applyCommit executes a commit if its epoch and its client session are valid. It also refuses a commit that was
// checked against outdated permissions or event types.
func (c *applier) applyCommit(m *codec.Commit) (Outcome, error) {
	if len(m.Ops) != 1 || !putsBlob(m.Ops[0]) {
		c.smallStamp = c.meta.Stamp
	}
	if err := c.checkEpoch(m); err != nil {
		return c.refuse(m, err), nil
	}
	if m.Session == 0 {
		if err := c.outdated(m, nil); err != nil {
			return c.refuseOutdated(m, err), nil
		}
		if err := c.checkUnsearched(m); err != nil {
			return c.refuse(m, err), nil
		}
		result, err := c.execute(m, nil)
		return Outcome{Waiter: m.Waiter, Result: result}, err
	}
	s, stored, refusal := c.sessions.Use(m, c.meta.Stamp)
	if refusal != nil {
		return c.refuse(m, refusal), nil
	}
	if s == nil { // a retry
		start := len(c.results)
		c.results = append(c.results, stored...)
		return Outcome{Waiter: m.Waiter, Session: m.Session, Sequence: m.Sequence, Result: c.resultSince(start)}, nil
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
	s.Executed(m, result)
	return Outcome{Waiter: m.Waiter, Session: m.Session, Sequence: m.Sequence, Result: result}, nil
}

// checkEpoch refuses commits of another epoch. A new leader's first command is exempt, because that command gives a new
// cluster its epoch.
func (c *applier) checkEpoch(m *codec.Commit) *event.Error {
	if len(m.Ops) == 1 && m.Ops[0].Number == ops.Lead {
		return nil
	}
	if c.entryEpoch != c.meta.Epoch {
		return event.Errorf(event.CodeEpochChanged, "the entry is of epoch %s, the cluster is of %s", c.entryEpoch, c.meta.Epoch)
	}
	if len(m.Epoch) > 0 && string(m.Epoch) != string(c.meta.Epoch[:]) {
		return event.Errorf(event.CodeEpochChanged, "the commit is of epoch %x, the cluster is of %s", m.Epoch, c.meta.Epoch)
	}
	return nil
}

// checkUnsearched refuses a commit whose duplicates could go unnoticed. The commit's sender has searched for duplicates
// only below the position m.unsearched. So the cluster's own duplicate detection, which covers only recent events, must
// reach back to that position.
func (c *applier) checkUnsearched(m *codec.Commit) *event.Error {
	if m.Unsearched == 0 || c.recent.Floor() <= m.Unsearched {
		return nil
	}
	err := event.Errorf(event.CodeCompacted, "the events were looked for before position %d, and the deduplication window begins at %d", m.Unsearched, c.recent.Floor())
	err.First = event.Position(c.recent.Floor())
	return err
}

// refuse makes the outcome of a commit that was not executed.
func (c *applier) refuse(m *codec.Commit, err *event.Error) Outcome {
	start := len(c.results)
	c.results = c.encoder.AppendResult(c.results, m.Session, m.Sequence, c.meta.Mark.Last, nil, err)
	return Outcome{Waiter: m.Waiter, Session: m.Session, Sequence: m.Sequence, Result: c.resultSince(start)}
}

// refuseOutdated refuses a commit that was checked against outdated information, such as old permissions. The outcome
// says that the commit must be checked again.
func (c *applier) refuseOutdated(m *codec.Commit, err *event.Error) Outcome {
	o := c.refuse(m, err)
	o.Outdated = true
	return o
}

// resultSince returns the bytes of c.results from the given offset on. All outcomes of a Raft entry share that buffer.
// This is safe, because its bytes are never overwritten.
func (c *applier) resultSince(start int) []byte {
	return c.results[start:len(c.results):len(c.results)]
}

// execute runs the operations of a commit that has passed the checks of applyCommit, and returns its result.
func (c *applier) execute(m *codec.Commit, s *sessions.Session) ([]byte, error) {
	c.opResults = c.opResults[:0]
	c.principal, c.cause, c.first = string(m.Principal), 0, 0
	c.copies.origins = nil
	c.together = m.Ops
	if m.Each {
		c.together = nil
	}
	began := c.savepoint()
	var violations []event.Violation
	appends, executed := 0, len(m.Ops)
	refusals, err := codec.ParseRefusals(m.Refused)
	if err != nil {
		return nil, err
	}
	for i, o := range m.Ops {
		var r codec.OpResult
		var err error
		c.running, c.refusals = i, refusals.Cut(i)
		if o.Number == ops.Append {
			f := event.ParseFingerprint(m.Fingerprints[appends*codec.FingerprintBytes:])
			appends++
			r, err = c.applyAppend(o.Body, &f)
		} else {
			r, err = c.applyOp(m, o, s)
			c.origin = ""
		}
		if err != nil {
			var failed *event.Error
			if !errors.As(err, &failed) {
				return nil, fmt.Errorf("operation %d: %w", i, err)
			}
			if m.Each {
				r = codec.OpResult{Kind: codec.ResultError, Err: failed}
			} else {
				violations = append(violations, event.Violation{Op: i, Err: failed})
			}
			if _, guards := c.mux.guardOf(m.Ops); guards && i == 0 {
				executed = 1
				break
			}
		}
		c.opResults = append(c.opResults, r)
	}
	failed := failure(violations, executed)
	if failed == nil {
		if err := c.passGuard(m.Ops); err != nil {
			return nil, err
		}
		c.merge()
	} else {
		c.discard(began)
	}
	c.notes, c.refusalNotes = append(c.notes, c.refusalNotes...), nil
	start := len(c.results)
	c.results = c.encoder.AppendResult(c.results, m.Session, m.Sequence, c.meta.Mark.Last, c.opResults, failed)
	return c.resultSince(start), nil
}

// applyOp executes any operation other than an append.
func (c *applier) applyOp(m *codec.Commit, o codec.Op, s *sessions.Session) (codec.OpResult, error) {
	switch {
	case ops.OfCluster(o.Number):
		return codec.OpResult{}, c.applyInternal(o)
	case o.Number >= ops.MachineFirst:
		return c.applyMachine(o, (*Granted)(&m.Granted), len(m.Ops) == 1 && !m.Each)
	case o.Number == ops.OpenSession:
		return c.sessions.Open(&c.meta, m.Principal)
	case o.Number == ops.OpenProducer:
		return c.sessions.OpenProducer(&c.meta, o.Body)
	case o.Number == ops.CloseSession:
		return c.sessions.Close(s)
	case o.Number == ops.DeleteProducer:
		return codec.OpResult{}, c.deleteProducer(o.Body)
	}
	return codec.OpResult{}, fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.Number)
}

// applyMachine executes an operation of a state machine. The operation runs in a nested transaction, so that a failure
// leaves no changes.
//
// If it is the commit's only operation (alone), it writes directly to the commit's transaction, which is discarded
// after a failure.
func (c *applier) applyMachine(o codec.Op, granted *Granted, alone bool) (codec.OpResult, error) {
	e, ok := c.mux.find(o.Number)
	if !ok {
		return codec.OpResult{}, fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.Number)
	}
	if c.overlay == nil {
		c.overlay = c.tx.Scratch()
	}
	began := c.savepoint()
	name := e.machine.Name
	tx := &c.operation
	*tx = Tx{applier: c, tx: c.overlay, machine: name, table: c.tables.Machines[name], granted: granted}
	if alone {
		raw, err := e.applyBody(tx, o.Body)
		if err = c.remainingRefusal(err); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
		return codec.OpResult{Kind: codec.ResultRaw, Raw: raw}, err
	}
	tx.tx = c.overlay.Scratch()
	raw, err := e.applyBody(tx, o.Body)
	if err = c.remainingRefusal(err); err != nil {
		tx.tx.Discard()
		c.rollback(began)
		return codec.OpResult{}, fmt.Errorf("%s: %w", name, err)
	}
	tx.tx.Merge()
	return codec.OpResult{Kind: codec.ResultRaw, Raw: raw}, nil
}

func (c *applier) deleteProducer(body []byte) error {
	name, err := codec.DecodeProducer(body)
	if err != nil {
		return fmt.Errorf("%w: delete_producer: %w", ErrUndecodable, err)
	}
	if err := c.sessions.DeleteProducer(name); err != nil {
		return err
	}
	return (&Tx{applier: c}).AuditAct(Act{Done: "deleted", Kind: "producer", Name: string(name)})
}
