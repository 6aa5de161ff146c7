package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	archiveStatus nodes.Unary[edriv1.ArchiveStatusRequest, edriv1.ArchiveStatus]         = rpcnames.ArchiveStatusProcedure
	archiveSet    nodes.Unary[edriv1.SetArchiveRequest, edriv1.SetArchiveResponse]       = rpcnames.ArchiveSetProcedure
	archiveResume nodes.Unary[edriv1.ResumeArchiveRequest, edriv1.ResumeArchiveResponse] = rpcnames.ArchiveResumeProcedure
)

// Archive shows and controls the cluster's continuous backup. The backup's location can be set only in the nodes'
// settings.
type Archive struct{ c *Client }

// ArchiveStatus is the leader's report on the archive. A time that is not known is zero.
type ArchiveStatus struct {
	// State is one of:
	//
	//	off       no archive is configured
	//	waiting   the leader waits for the first base backup
	//	writing   the leader uploads new writes
	//	restored  the cluster was restored, and only reads the archive until Resume is called
	//	stopped   another cluster writes to the archive
	State string `json:"state"`
	// Place is the directory or URL where the archive is stored.
	Place string `json:"place,omitempty"`
	// Keep is how far back a restore can go.
	Keep time.Duration `json:"keep"`
	// Lag is the age of the oldest write that is not in the archive yet.
	Lag time.Duration `json:"lag"`
	// ArchivedUntil is the time up to which all writes have been uploaded.
	ArchivedUntil time.Time `json:"archivedUntil,omitzero"`
	// Ranges lists the periods to which the cluster can be restored, oldest first. Times between two ranges cannot be
	// restored.
	Ranges []RestorableRange `json:"ranges,omitempty"`
	// Objects and Bytes are the number and total size of the files that this cluster has in the archive.
	Objects uint64 `json:"objects,omitempty"`
	Bytes   uint64 `json:"bytes,omitempty"`
	// Checked is when the leader last finished its daily check of the archive.
	Checked time.Time `json:"checked,omitzero"`
	// ErasedUntil is set while the archive still has erased events. They are gone at about this time.
	ErasedUntil time.Time `json:"erasedUntil,omitzero"`
	// Problems describes the faults of the archive that an operator must fix.
	Problems []string `json:"problems,omitempty"`
	// Warnings are risks that do not stop a restore, such as a bucket that keeps deleted objects.
	Warnings []string `json:"warnings,omitempty"`
	// PreviousKeep is the earlier value of Keep, if Keep was shortened. The leader still uses the earlier value until
	// the time UndoUntil.
	PreviousKeep time.Duration `json:"previousKeep,omitempty"`
	// UndoUntil is when a shorter Keep takes effect.
	UndoUntil time.Time `json:"undoUntil,omitzero"`
	// KeyID identifies the key with which the leader encrypts new objects. It is empty if the leader has no key.
	KeyID string `json:"keyId,omitempty"`
}

// RestorableRange is a part of the history that the archive has without a gap. Both ends are included.
type RestorableRange struct {
	Epoch        string         `json:"epoch"`
	From         time.Time      `json:"from"`
	To           time.Time      `json:"to"`
	FromPosition event.Position `json:"fromPosition,string"`
	ToPosition   event.Position `json:"toPosition,string"`
}

// Archive returns a handle for managing the cluster's continuous backup.
func (c *Client) Archive() Archive { return Archive{c} }

// Status asks the leader for its report on the archive. If brief is true, the leader does not list the archive's
// newest files, and the report lacks Ranges, Objects, Bytes, ErasedUntil and Warnings.
func (a Archive) Status(ctx context.Context, brief bool) (ArchiveStatus, error) {
	m, err := nodes.Invoke(ctx, a.c.cluster.Ask, archiveStatus, &edriv1.ArchiveStatusRequest{Brief: brief})
	if err != nil {
		return ArchiveStatus{}, err
	}
	status := ArchiveStatus{
		State: m.State, Place: m.Place, Keep: time.Duration(m.Keep), Lag: time.Duration(m.Lag),
		ArchivedUntil: timeOf(m.ArchivedUntil), Objects: m.Objects, Bytes: m.Bytes,
		Checked: timeOf(m.Checked), ErasedUntil: timeOf(m.ErasedUntil), Problems: m.Problems,
		Warnings: m.Warnings, PreviousKeep: time.Duration(m.PreviousKeep), UndoUntil: timeOf(m.UndoUntil), KeyID: m.KeyId,
	}
	for _, r := range m.Ranges {
		status.Ranges = append(status.Ranges, RestorableRange{
			Epoch: r.Epoch, From: timeOf(r.FromTime), To: timeOf(r.ToTime),
			FromPosition: event.Position(r.FromPosition), ToPosition: event.Position(r.ToPosition),
		})
	}
	return status, nil
}

// SetKeep sets how far back a restore can go: from a second to 100 years. The leader deletes older objects permanently.
// A shorter time takes effect after a day, so a second call can undo it. It is safe to repeat.
func (a Archive) SetKeep(ctx context.Context, keep time.Duration) error {
	_, err := nodes.Invoke(ctx, a.c.cluster.Repeat, archiveSet, &edriv1.SetArchiveRequest{Keep: int64(keep)})
	return err
}

// SetKeepNow sets how far back a restore can go, like SetKeep, but a shorter time takes effect at once and cannot be
// undone.
func (a Archive) SetKeepNow(ctx context.Context, keep time.Duration) error {
	_, err := nodes.Invoke(ctx, a.c.cluster.Repeat, archiveSet, &edriv1.SetArchiveRequest{Keep: int64(keep), Now: true})
	return err
}

// Resume lets a restored cluster take the archive over. If the original cluster still runs, it stops
// writing to the archive. It is safe to repeat.
func (a Archive) Resume(ctx context.Context) error {
	_, err := nodes.Invoke(ctx, a.c.cluster.Repeat, archiveResume, &edriv1.ResumeArchiveRequest{})
	return err
}
