package engine

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Versions describes the versions of one workflow.
type Versions struct {
	Workflow string
	NewRuns  uint32 // the version with which new runs start
	Set      bool   // a person has set NewRuns
	// Versions lists the versions in use, the highest defined version and the version for new runs, newest first.
	Versions []Version
	// Answers has a person's answers about changed calls, oldest first.
	Answers []run.ChangeAnswer
}

// Version counts the workers and runs of one workflow version.
type Version struct {
	Version uint32
	Workers int
	Running uint64 // runs that have not ended, including waiting runs
	Waiting int    // runs that wait for a worker
	Unbegun int    // runs that have no worker and no recorded progress; MoveRuns can move them
}

// leader returns the dispatcher. It returns an error if this node is not the leader or is still loading the runs.
func (e *Engine) leader() (*dispatcher, error) {
	d := e.leading.Load()
	if d == nil {
		return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.loaded.Load() {
		return nil, event.Errorf(event.CodeUnavailable, "the leader begins; ask it again")
	}
	return d, nil
}

// VersionsOf returns the versions of a workflow. If the name is empty, it returns all workflows, sorted by name. Only
// the leader knows the workers, so other nodes return not_leader.
//
// It counts only the newest 100,000 unfinished runs. The second result is true if there are more.
func (e *Engine) VersionsOf(v *core.View, name string) (list []Versions, more bool, err error) {
	return e.versionsOf(v, name, true)
}

// WorkersOf is like VersionsOf, but counts no runs. So it leaves out versions that only runs use.
func (e *Engine) WorkersOf(v *core.View, name string) ([]Versions, error) {
	list, _, err := e.versionsOf(v, name, false)
	return list, err
}

func (e *Engine) versionsOf(v *core.View, name string, countRuns bool) (list []Versions, more bool, err error) {
	d, err := e.leader()
	if err != nil {
		return nil, false, err
	}
	found := map[string]map[uint32]*Version{}
	get := func(of run.Workflow) *Version {
		versions := found[of.Type]
		if versions == nil {
			versions = map[uint32]*Version{}
			found[of.Type] = versions
		}
		if versions[of.Version] == nil {
			versions[of.Version] = &Version{Version: of.Version}
		}
		return versions[of.Version]
	}
	for b, err := range Definitions(v) {
		if err != nil {
			return nil, false, err
		}
		def, err := runop.DecodeStoredDefinition(b)
		if err != nil {
			return nil, false, rows.ErrCorrupt
		}
		if name != "" && string(def.Name) != name {
			continue
		}
		n, err := rows.ViewNewRuns(v, def.Name)
		if err != nil {
			return nil, false, err
		}
		of := Versions{Workflow: string(def.Name), NewRuns: n.Version(def.Version), Set: n.Set != 0}
		if of.Answers, err = answersOf(v, def.Name); err != nil {
			return nil, false, err
		}
		get(run.Workflow{Type: of.Workflow, Version: def.Version})
		get(run.Workflow{Type: of.Workflow, Version: of.NewRuns})
		list = append(list, of)
	}
	if name != "" && len(list) == 0 {
		return nil, false, definitions.UnknownWorkflow([]byte(name))
	}
	if countRuns {
		if more, err = countRunning(v, get); err != nil {
			return nil, false, err
		}
	}
	d.countWaiting(get, countRuns)
	for i := range list {
		versions := found[list[i].Workflow]
		for _, version := range slices.Backward(slices.Sorted(maps.Keys(versions))) {
			list[i].Versions = append(list[i].Versions, *versions[version])
		}
	}
	return list, more, nil
}

func answersOf(v *core.View, typ []byte) (list []run.ChangeAnswer, _ error) {
	row, err := v.Get(rows.Table, rows.NameKey(rows.KindAnswers, typ))
	if err != nil {
		return nil, err
	}
	kept, err := rows.ParseAnswers(row)
	for _, a := range kept {
		answer := run.ChangeAnswer{Name: a.Name, Work: run.SameWork, Until: time.Unix(0, a.Until)}
		switch a.SameAs {
		case "":
			answer.Work = run.OtherWork
		case a.Name:
		default:
			answer.RenamedTo = a.SameAs
		}
		list = append(list, answer)
	}
	return list, err
}

// countRunning counts the unfinished runs of each workflow version, and stops after maxCounted runs.
func countRunning(v *core.View, get func(run.Workflow) *Version) (more bool, err error) {
	prefix := rows.IndexPrefix(rows.FieldStatus, rows.StatusRunning.String())
	it := v.Scan(rows.Table, prefix, rows.KeyAfter(prefix), true)
	defer it.Close()
	for n := 0; it.Next(); n++ {
		if n == maxCounted {
			return true, nil
		}
		r, err := rows.ViewRun(v, rows.LastNumber(it.Key()))
		if err != nil {
			return false, err
		}
		get(run.Workflow{Type: string(r.Type), Version: r.Version}).Running++
	}
	return false, it.Err()
}

// countWaiting counts the workers of each version. If countRuns is set, it also counts the runs without a worker.
func (d *dispatcher) countWaiting(get func(run.Workflow) *Version, countRuns bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for typ, s := range d.versions.of {
		for version, workers := range s.workers {
			get(run.Workflow{Type: typ, Version: version}).Workers = workers
		}
	}
	if !countRuns {
		return
	}
	for of, n := range d.countOverflows() {
		if !of.Paused {
			get(of.workflow()).Waiting += n
		}
		if of.Unbegun {
			get(of.workflow()).Unbegun += n
		}
	}
	for _, t := range d.tasks {
		if d.waits(t) {
			get(t.of).Waiting++
		}
		if t.isMovable() {
			get(t.of).Unbegun++
		}
	}
}

// MoveRuns moves runs from one workflow version to another. It moves only runs that have no worker and whose code has
// recorded nothing. A target version of 0 means the version for new runs. It returns the number of runs moved, even if
// it also returns an error.
func (e *Engine) MoveRuns(ctx context.Context, typ string, from, to uint32) (moved int, err error) {
	d, err := e.leader()
	if err != nil {
		return 0, err
	}
	of := run.Workflow{Type: typ, Version: from}
	defer d.holdOverflow(of)()
	runs, to, err := d.toMove(of, to)
	for rest := (rows.RunRange{From: 0, Below: math.MaxUint64}); err == nil; runs, err = d.unbegunInOverflow(of, &rest) {
		n, err := d.move(ctx, runs, to)
		moved += n
		if err != nil || rest.IsEmpty() {
			return moved, err
		}
	}
	return moved, err
}

// move commits the change of the runs' version, in batches.
func (d *dispatcher) move(ctx context.Context, runs []uint64, to uint32) (moved int, _ error) {
	for some := range slices.Chunk(runs, maxMoved) {
		done := make(chan *event.Error, 1)
		d.node.Enqueue(ops.MoveRuns, (&runop.Move{Runs: some, Version: to}).Encode(), func(err *event.Error) { done <- err })
		select {
		case err := <-done:
			if err != nil {
				return moved, err
			}
			moved += len(some)
		case <-ctx.Done():
			return moved, context.Cause(ctx)
		}
	}
	return moved, nil
}

// toMove returns the runs of a workflow version that can be moved to another version. It also returns that
// target version.
func (d *dispatcher) toMove(of run.Workflow, to uint32) ([]uint64, uint32, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.versions.of[of.Type]
	if s == nil || s.highest == 0 {
		return nil, 0, definitions.UnknownWorkflow([]byte(of.Type))
	}
	to = cmp.Or(to, s.Version(s.highest))
	switch {
	case to > s.highest:
		return nil, 0, definitions.UnknownVersion([]byte(of.Type), to, s.highest)
	case to == of.Version:
		return nil, 0, check.Invalid("to: the runs have version %d already; name another one", to)
	}
	return d.unbegunOf(of), to, nil
}
