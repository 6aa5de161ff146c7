package clusterapi

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// Set and Resume both decide which backups are deleted, so they need the right to retention.
func registerArchive(t *rpc.Table) {
	rpc.UnaryAtLeader(t, rpcnames.ArchiveStatusProcedure, rpc.Decoded(archiveStatus), auth.Part(core.Read, core.PartStatus).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.ArchiveSetProcedure, rpc.Decoded(setArchive), auth.Part(core.Control, core.PartRetention).Audited("edri.cluster.archive.set"))
	rpc.UnaryAtLeader(t, rpcnames.ArchiveResumeProcedure, rpc.Decoded(resumeArchive), auth.Part(core.Control, core.PartRetention).Audited("edri.cluster.archive.resumed"))
}

// ArchivingNode is a Node that can have an archive.
type ArchivingNode interface {
	ArchiveStatus(ctx context.Context, brief bool) (consensus.ArchiveStatus, error)
	SetArchiveKeep(ctx context.Context, keep time.Duration) error
	SetArchiveKeepNow(ctx context.Context, keep time.Duration) error
	ResumeArchive(ctx context.Context) error
}

var _ ArchivingNode = (*consensus.Node)(nil)

func archiveStatus(ctx context.Context, s *backend.Service, r *edriv1.ArchiveStatusRequest) (*edriv1.ArchiveStatus, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	status, err := s.Config.Node.(ArchivingNode).ArchiveStatus(ctx, r.Brief)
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

func setArchive(ctx context.Context, s *backend.Service, r *edriv1.SetArchiveRequest) (*edriv1.SetArchiveResponse, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	node := s.Config.Node.(ArchivingNode)
	if r.Now {
		return &edriv1.SetArchiveResponse{}, node.SetArchiveKeepNow(ctx, time.Duration(r.Keep))
	}
	return &edriv1.SetArchiveResponse{}, node.SetArchiveKeep(ctx, time.Duration(r.Keep))
}

func resumeArchive(ctx context.Context, s *backend.Service, _ *edriv1.ResumeArchiveRequest) (*edriv1.ResumeArchiveResponse, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	return &edriv1.ResumeArchiveResponse{}, s.Config.Node.(ArchivingNode).ResumeArchive(ctx)
}
