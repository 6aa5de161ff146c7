package api

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
)

// Set and Resume both decide which backups are deleted, so they need the right to retention.
func addArchive(t *table) {
	unaryAtLeader(t, edriv1connect.ArchiveStatusProcedure, decoded((*service).archiveStatus), part(core.Read, core.PartStatus).unaudited(onlyReads))
	unary(t, edriv1connect.ArchiveSetProcedure, decoded((*service).setArchive), part(core.Control, core.PartRetention).audited("edri.cluster.archive.set"))
	unaryAtLeader(t, edriv1connect.ArchiveResumeProcedure, decoded((*service).resumeArchive), part(core.Control, core.PartRetention).audited("edri.cluster.archive.resumed"))
}

// archivingNode is a Node that can have an archive.
type archivingNode interface {
	ArchiveStatus(ctx context.Context, brief bool) (consensus.ArchiveStatus, error)
	SetArchiveKeep(ctx context.Context, keep time.Duration) error
	SetArchiveKeepNow(ctx context.Context, keep time.Duration) error
	ResumeArchive(ctx context.Context) error
}

var _ archivingNode = (*consensus.Node)(nil)

func (s *service) archiveStatus(ctx context.Context, r *edriv1.ArchiveStatusRequest) (*edriv1.ArchiveStatus, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	status, err := s.cfg.Node.(archivingNode).ArchiveStatus(ctx, r.Brief)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ArchiveStatus{
		State: status.Phase, Place: status.Place, Keep: int64(status.Keep), Lag: int64(status.Lag), ArchivedUntil: status.Until,
		Objects: status.Objects, Bytes: status.Bytes, Checked: status.Checked, ErasedUntil: status.ErasedUntil, Problems: status.Problems,
		Warnings: status.Warnings, PreviousKeep: int64(status.PreviousKeep), UndoUntil: status.UndoUntil, KeyId: status.KeyID,
	}
	for _, r := range status.Ranges {
		response.Ranges = append(response.Ranges, &edriv1.RestorableRange{
			Epoch: r.Epoch, FromTime: r.From.Stamp, ToTime: r.To.Stamp,
			FromPosition: uint64(r.From.Position), ToPosition: uint64(r.To.Position),
		})
	}
	return response, nil
}

func (s *service) setArchive(ctx context.Context, r *edriv1.SetArchiveRequest) (*edriv1.SetArchiveResponse, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	node := s.cfg.Node.(archivingNode)
	if r.Now {
		return &edriv1.SetArchiveResponse{}, node.SetArchiveKeepNow(ctx, time.Duration(r.Keep))
	}
	return &edriv1.SetArchiveResponse{}, node.SetArchiveKeep(ctx, time.Duration(r.Keep))
}

func (s *service) resumeArchive(ctx context.Context, _ *edriv1.ResumeArchiveRequest) (*edriv1.ResumeArchiveResponse, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	return &edriv1.ResumeArchiveResponse{}, s.cfg.Node.(archivingNode).ResumeArchive(ctx)
}
