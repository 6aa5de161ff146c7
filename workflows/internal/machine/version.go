package machine

import (
	"fmt"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// Version implements workflows.Version.
func Version(ctx Context, change string, lowest, highest int) int {
	m := ctx.s.m
	m.enterChanging()
	version := m.recorder.version(change, lowest, highest)
	m.recorder.checkVersion(change, version, lowest, highest)
	return version
}

// checkVersion stops the workflow's code, which pauses the run, if the code has no branch for the run's
// version of a change.
func (rec *recorder) checkVersion(change string, version, lowest, highest int) {
	if version < lowest || version > highest {
		d := &run.Divergence{Revision: rec.replay.seen, Recorded: fmt.Sprintf("version %d of change %q", version, change),
			Asked: fmt.Sprintf("versions %d to %d", lowest, highest)}
		rec.outcome.fail(&Fault{reason: reasonDivergence, details: d, err: d})
	}
}

// version implements Version. This package also uses it for changes of its own behaviour, whose names begin with
// "edri.".
func (rec *recorder) version(change string, lowest, highest int) int {
	version, known := rec.versions[change]
	if !known {
		version = rec.mark(change, lowest, highest)
		if rec.versions == nil {
			rec.versions = make(map[string]int)
		}
		rec.versions[change] = version
	}
	return version
}

// adopts reports whether the run uses the new behaviour for a change in this package. It may record that choice in the
// history, as Version does. So call it only at a point where the old and the new behaviour differ.
func (rec *recorder) adopts(change string) bool {
	// A run with such rules keeps the old behavior, and records no version.
	if rec.rules.assigned < replayrules.Adopts && !rec.replay.expects() {
		return rec.versions[change] == 1
	}
	return rec.version(change, 0, 1) == 1
}

func (rec *recorder) mark(change string, lowest, highest int) int {
	r := rec.replay
	if r.expects() || rec.hasPassed() {
		if len(r.expected) == 0 || r.expected[0].kind != run.KindVersionMarked {
			return lowest
		}
		var was run.VersionRecord
		if Decode(r.expected[0].data, &was) != nil || was.Change != change {
			return lowest
		}
		rec.events++
		r.expected = r.expected[1:]
		return was.Version
	}
	rec.emit(run.KindVersionMarked, run.MustMarshal(run.VersionRecord{Change: change, Version: highest}), nil)
	return highest
}

// Upsert implements workflows.Upsert.
func Upsert(ctx Context, attributes map[string]any) {
	m := ctx.s.m
	m.enterChanging()
	data, err := run.Encode("attributes", attributes)
	m.co.leaveIfAbandoned()
	if err == nil && !m.replay.expects() { // skip the check in a replay: older runs may have invalid strings
		err = run.CheckAttributes(attributes)
	}
	if err != nil {
		panic(err) // searches would miss the run, and callers would ignore a returned error
	}
	m.recorder.emit(run.KindAttributesSet, data, run.SetAttributes{Attributes: attributes})
}
