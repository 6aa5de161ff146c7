package owners

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/store"
)

// The phases of an erasure. These strings are stored on disk.
const (
	PhaseRuns  = "runs"
	PhaseData  = "data"
	PhaseDisks = "disks"
	PhaseDone  = "done"
)

// What an erasure may do with open runs. These strings are stored on disk.
const (
	cancelRuns    = "cancel"
	terminateRuns = "terminate"
)

// The types of an erasure's audit events.
const (
	TypeErasing = "edri.owner.erasing"
	typeErased  = "edri.owner.erased"
)

// Erasure is the stored progress of the erasure of an owner. The API's OwnerErasure explains most fields.
type Erasure struct {
	Scope
	OpenRuns  string         `json:"open_runs,omitempty"`
	StartedBy string         `json:"started_by,omitempty"`
	Started   int64          `json:"started"`
	Finished  int64          `json:"finished,omitempty"`
	Phase     string         `json:"phase"`
	Blocked   string         `json:"blocked,omitempty"`
	Counts    Counts         `json:"counts"`
	Position  event.Position `json:"position,omitempty"`
	Unreached []Unreached    `json:"unreached,omitempty"`
	// LastRun is the number of the owner's newest run at the first request to cancel. See runsToCancel.
	LastRun uint64 `json:"last_run,omitempty"`

	// Audited is the position of the erasure's last audit event.
	Audited  event.Position `json:"-"`
	revision uint64
}

// Unreached is a place that may keep a copy of an owner's data after an erasure.
type Unreached struct {
	Kind  string    `json:"kind"`
	Name  string    `json:"name,omitempty"`
	Count uint64    `json:"count,omitempty"`
	Until time.Time `json:"until,omitzero"`
}

// Latest returns the latest erasure of an owner, or nil.
func Latest(v *core.View, owner string) (*Erasure, error) {
	for _, kind := range []byte{kindOpen, kindDone} {
		row, err := v.Get(machineName, rowKey(kind, owner))
		if err != nil {
			return nil, err
		}
		if row != nil {
			return parseErasure(row)
		}
	}
	return nil, nil
}

func openErasures(v *core.View) (list []*Erasure, _ error) {
	it := v.Scan(machineName, []byte{kindOpen}, []byte{kindOpen + 1}, false)
	defer it.Close()
	for it.Next() {
		e, err := parseErasure(it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	return list, it.Err()
}

func parseErasure(row []byte) (*Erasure, error) {
	e := new(Erasure)
	if len(row) < rowHeaderBytes || json.Unmarshal(row[rowHeaderBytes:], e) != nil {
		return nil, fmt.Errorf("%w: row of an owner's erasure", store.ErrCorrupt)
	}
	e.revision, e.Audited = binary.BigEndian.Uint64(row), event.Position(binary.BigEndian.Uint64(row[8:]))
	return e, nil
}

// Plan returns the erasure that a request would start, or continue. It fails if the caller may not erase all of the
// owner's data, or has not said what to do with its open and unresolved runs.
func Plan(v *core.View, request Erasure, needs func(...core.Right) error) (*Erasure, error) {
	if how := request.OpenRuns; how != "" && how != cancelRuns && how != terminateRuns {
		return nil, event.Errorf(event.CodeInvalid, "open runs %q: is neither %q nor %q", how, cancelRuns, terminateRuns)
	}
	latest, err := Latest(v, request.Owner)
	if err != nil {
		return nil, err
	}
	e := &request
	if latest != nil {
		e.revision = latest.revision
	}
	if latest != nil && latest.Phase != PhaseDone {
		e.join(latest.Scope)
		e.Started, e.Counts, e.Unreached = latest.Started, latest.Counts, latest.Unreached
		e.LastRun = latest.LastRun
	}
	if err := e.Check(); err != nil {
		return nil, err
	}
	found, err := findInState(v, &e.Scope)
	if err != nil {
		return nil, err
	}
	if err := needs(found.Rights()...); err != nil {
		return nil, err
	}
	e.Phase = e.phaseFor(found)
	e.Counts = e.Counts.atLeast(found.Counts) // so the first answer already says that runs are open
	if e.OpenRuns == "" {
		return e, cmp.Or(e.checkOpenRuns(found), e.checkUnresolved(found))
	}
	if e.OpenRuns == cancelRuns && e.LastRun == 0 && len(found.runs) > 0 {
		e.LastRun = found.runs[len(found.runs)-1].Number
	}
	return e, nil
}

// phaseFor returns the phase that deletes the found data.
func (e *Erasure) phaseFor(found *Found) string {
	if found.Counts.OpenRuns > 0 || e.checkUnresolved(found) != nil {
		return PhaseRuns
	}
	return PhaseData
}

func (e *Erasure) checkOpenRuns(found *Found) error {
	if e.OpenRuns != "" || found.Counts.OpenRuns == 0 {
		return nil
	}
	return event.Errorf(event.CodeCheckFailed, "owner %s has %s; wait for the end, or erase with the option to cancel or to terminate open runs",
		e.Owner, plural.Count(int(found.Counts.OpenRuns), "open run"))
}

// checkUnresolved keeps an erasure from deleting the only record of work that is still owed, such as a refund. The error
// is stored, so it must not quote the run's error.
func (e *Erasure) checkUnresolved(found *Found) error {
	if e.OpenRuns == terminateRuns || len(found.unresolved) == 0 {
		return nil
	}
	u := found.unresolved[0]
	return event.Errorf(event.CodeCheckFailed, "owner %s has %s, such as %s/%d (%s); retry or dismiss each such run, or erase with the option to terminate",
		e.Owner, plural.Count(len(found.unresolved), "unresolved run"), u.ID, u.Number, cmp.Or(u.Unfinished, string(u.State)))
}

// neverReached are the kinds of places about which the cluster knows nothing.
var neverReached = []string{"backups", "exports", "quarantine", "logs", "shared", "names"}

// Unfound adds to a list what a purge of the owner's streams would name: the requests whose responses are not found, and
// the responses whose requests are deleted. Call it before the streams are purged.
func (s *Scope) Unfound(v *core.View, list []Unreached) ([]Unreached, error) {
	purges := []core.Deletion{
		{StreamPrefix: s.Owner + "/"}, {Stream: s.Owner},
		// A deleted history no longer leads to the responses of its run.
		{StreamPrefix: event.RunStreamPrefix + s.Owner + "/"}, {Stream: event.RunStreamPrefix + s.Owner},
	}
	for _, name := range sortedSet(slices.Clone(s.Streams)) {
		if !s.owns(name) {
			purges = append(purges, core.Deletion{Stream: name})
		}
	}
	for _, purge := range purges {
		purge.By, purge.To = core.ByPurge, v.Mark.Last
		places, err := v.Unreached(&purge)
		if err != nil {
			return nil, err
		}
		for _, u := range places {
			isListed := slices.ContainsFunc(list, func(o Unreached) bool { return o.Kind == u.Kind && o.Name == u.Name })
			if !isListed && (u.Kind == "requests" || u.Kind == "responses") {
				list = append(list, Unreached{Kind: u.Kind, Name: u.Name, Count: u.Count})
			}
		}
	}
	return list, nil
}

// UnreachedPlaces returns the places that may keep an owner's data if its erasure ends now. They include the result of
// Scope.Unfound.
func UnreachedPlaces(v *core.View, now int64, unfound []Unreached) (list []Unreached, _ error) {
	until, err := v.ArchiveKeepsUntil(now)
	if err != nil {
		return nil, err
	}
	if until != 0 {
		list = append(list, Unreached{Kind: "archive", Until: time.Unix(0, until).UTC()})
	}
	list = append(list, unfound...)
	places, err := v.Unreached(nil)
	for _, u := range places {
		if u.Kind != "delayed" { // the erasure cancels those of the owner
			list = append(list, Unreached{Kind: u.Kind, Name: u.Name, Count: u.Count})
		}
	}
	for _, kind := range neverReached {
		list = append(list, Unreached{Kind: kind})
	}
	return list, err
}
