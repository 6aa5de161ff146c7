package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	ownersShow       nodes.Unary[edriv1.ShowOwnerRequest, edriv1.OwnerReport]        = rpcnames.OwnersShowProcedure
	ownersErase      nodes.Unary[edriv1.EraseOwnerRequest, edriv1.OwnerErasure]      = rpcnames.OwnersEraseProcedure
	ownersGetErasure nodes.Unary[edriv1.GetOwnerErasureRequest, edriv1.OwnerErasure] = rpcnames.OwnersGetErasureProcedure
)

// Owner is a person or a tenant whose data can be erased in one step. It has every stream, key, run id, schedule and
// blob whose name equals Name, or begins with Name and a slash. It also has the children of its runs.
type Owner struct {
	// Name has at least two segments, such as "customer/c-3".
	Name string
	// These fields select further data of the owner, under other names. Streams has whole names. Each of Keys is
	// BUCKET/KEY. Runs is a filter, as for ListRuns.
	Streams []string
	Keys    []string
	Runs    string

	c *Client
}

// Owner returns the owner with a name. It makes no call.
func (c *Client) Owner(name string) Owner { return Owner{Name: name, c: c} }

// OpenRuns says what the erasure of an owner does with runs that have not ended.
type OpenRuns string

// The choices for open runs. Only TerminateOpenRuns deletes a run that has ended with an unresolved failure, such as a
// failed compensation. Otherwise the erasure is refused or blocked until that run is retried or dismissed.
const (
	RefuseOpenRuns    OpenRuns = ""          // the erasure fails with check_failed, and deletes nothing
	CancelOpenRuns    OpenRuns = "cancel"    // the erasure waits until their code has cleaned up
	TerminateOpenRuns OpenRuns = "terminate" // they end at once
)

// OwnerCounts says how much data an owner has.
type OwnerCounts struct {
	Streams uint64 `json:"streams"`
	Events  uint64 `json:"events"` // in these streams
	// Keys includes deleted keys whose earlier values are still stored.
	Keys     uint64 `json:"keys"`
	Runs     uint64 `json:"runs"`
	OpenRuns uint64 `json:"open_runs"` // the runs among them that have not ended
	// Histories counts the ids of runs that have a stored history or output. Their runs may be deleted already.
	Histories     uint64 `json:"histories"`
	Schedules     uint64 `json:"schedules"`
	DelayedEvents uint64 `json:"delayed_events"`
	Blobs         uint64 `json:"blobs"`
	BlobBytes     uint64 `json:"blob_bytes"`
}

// OwnerReport says what the erasure of an owner would delete now.
type OwnerReport struct {
	Owner  string      `json:"owner"`
	Counts OwnerCounts `json:"counts"`
	// Unreached lists the places that an erasure would not reach.
	Unreached []Unreached `json:"unreached"`
	// Erasure is the latest erasure of the owner, or nil.
	Erasure *OwnerErasure `json:"erasure,omitempty"`
}

// OwnerErasure is the progress of an owner's erasure. Once it is done, it is the receipt.
type OwnerErasure struct {
	Owner string `json:"owner"`
	// Phase is one of:
	//
	//	runs   open runs are ending
	//	data   the data is being deleted
	//	disks  the nodes rewrite their files and their Raft logs
	//	done   the data is gone, except from the places in Unreached
	Phase string `json:"phase"`
	// Blocked says why the erasure cannot go on until a person acts. It is empty otherwise.
	Blocked string `json:"blocked,omitempty"`
	// WaitingFor has the server ids of the nodes that have not finished the phase "disks".
	WaitingFor []string `json:"waiting_for,omitempty"`
	// Counts says what the owner had when the deletion began.
	Counts    OwnerCounts `json:"counts"`
	Unreached []Unreached `json:"unreached,omitempty"`
	Started   time.Time   `json:"started"`
	Finished  time.Time   `json:"finished,omitzero"`
	// StartedBy is the principal with whose rights the erasure works. It is empty for an anonymous caller.
	StartedBy string `json:"started_by,omitempty"`
	// Position is set from the phase "disks" on. The erasure covers all that the owner had up to this position.
	Position event.Position `json:"position,string,omitempty"`
	// Receipt is the position of the audit event edri.owner.erased, or 0 if the erasure is not done.
	Receipt event.Position `json:"receipt,string,omitempty"`
}

// Done reports whether the erasure has finished.
func (e OwnerErasure) Done() bool { return e.Phase == "done" }

// Show is the dry run of Erase. It needs the same rights, and changes nothing.
func (o Owner) Show(ctx context.Context) (OwnerReport, error) {
	m, err := nodes.Invoke(ctx, o.c.cluster.Ask, ownersShow, &edriv1.ShowOwnerRequest{Owner: o.Name, Streams: o.Streams, Keys: o.Keys, Runs: o.Runs})
	if err != nil {
		return OwnerReport{}, err
	}
	report := OwnerReport{Owner: m.Owner, Counts: newOwnerCounts(m.Counts), Unreached: newUnreached(m.Unreached)}
	if m.Erasure != nil {
		report.Erasure = new(newOwnerErasure(m.Erasure))
	}
	return report, nil
}

// Erase permanently removes the owner's data from all nodes, and returns the receipt. It is StartErasure followed by
// WaitErased. If ctx ends, the cluster continues the erasure.
func (o Owner) Erase(ctx context.Context, open OpenRuns) (OwnerErasure, error) {
	if _, err := o.StartErasure(ctx, open); err != nil {
		return OwnerErasure{}, err
	}
	return o.WaitErased(ctx, nil)
}

// StartErasure starts the erasure of the owner, which cannot be stopped or undone. If the owner is being erased already,
// the call adds its further names to that erasure, which continues with this caller's rights and choice for open runs.
func (o Owner) StartErasure(ctx context.Context, open OpenRuns) (OwnerErasure, error) {
	request := &edriv1.EraseOwnerRequest{Owner: o.Name, Streams: o.Streams, Keys: o.Keys, Runs: o.Runs, OpenRuns: string(open)}
	m, err := nodes.Invoke(ctx, o.c.cluster.Repeat, ownersErase, request)
	if err != nil {
		return OwnerErasure{}, err
	}
	return newOwnerErasure(m), nil
}

// Erasure returns the latest erasure of the owner. The error is not_found if there was none.
func (o Owner) Erasure(ctx context.Context) (OwnerErasure, error) {
	m, err := nodes.Invoke(ctx, o.c.cluster.Ask, ownersGetErasure, &edriv1.GetOwnerErasureRequest{Owner: o.Name})
	if err != nil {
		return OwnerErasure{}, err
	}
	return newOwnerErasure(m), nil
}

// WaitErased waits until the owner's latest erasure is done, and returns the receipt. The optional callback receives
// the erasure whenever it waits for something else. If a node is down, WaitErased waits until that node returns or is
// removed. If the erasure is blocked, the error is check_failed, and the erasure goes on once the cause is gone.
func (o Owner) WaitErased(ctx context.Context, progress func(OwnerErasure)) (OwnerErasure, error) {
	var told OwnerErasure
	stayed := o.c.cluster.Epochs.Stay("it may have the owner's data again; erase the owner again")
	for {
		e, err := o.Erasure(ctx)
		if err := cmp.Or(stayed(), err); err != nil || e.Done() {
			return e, err
		}
		if e.Blocked != "" {
			return e, event.Errorf(event.CodeCheckFailed, "the erasure is blocked: %s", e.Blocked)
		}
		if progress != nil && (e.Phase != told.Phase || !slices.Equal(e.WaitingFor, told.WaitingFor)) {
			progress(e)
			told = e
		}
		if timing.Sleep(ctx, erasedPoll) != nil {
			return e, nodes.Ended(ctx, event.Errorf(event.CodeUnavailable, "the erasure of owner %s is still in the phase %q", o.Name, e.Phase))
		}
	}
}

func newOwnerErasure(m *edriv1.OwnerErasure) OwnerErasure {
	return OwnerErasure{
		Owner: m.Owner, Phase: m.Phase, Blocked: m.Blocked, WaitingFor: m.WaitingFor, Counts: newOwnerCounts(m.Counts),
		Unreached: newUnreached(m.Unreached), Started: timeOf(m.Started), Finished: timeOf(m.Finished), StartedBy: m.StartedBy,
		Position: event.Position(m.Position), Receipt: event.Position(m.Receipt),
	}
}

func newOwnerCounts(m *edriv1.OwnerCounts) OwnerCounts {
	return OwnerCounts{
		Streams: m.GetStreams(), Events: m.GetEvents(), Keys: m.GetKeys(), Runs: m.GetRuns(), OpenRuns: m.GetOpenRuns(),
		Histories: m.GetHistories(), Schedules: m.GetSchedules(), DelayedEvents: m.GetDelayedEvents(),
		Blobs: m.GetBlobs(), BlobBytes: m.GetBlobBytes(),
	}
}
