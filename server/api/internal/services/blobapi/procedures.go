package blobapi

import (
	"context"
	"math"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/machines"
	"google.golang.org/protobuf/proto"
)

// quotaSet is the type of the audit event of SetQuota.
const quotaSet = "edri.cluster.quota.set"

// Register adds the rows of the service Blobs.
func Register(t *rpc.Table) {
	puts := changing(auth.On(core.Write, core.Blobs, func(m named) string { return anyWithName(m.GetName()) }))
	rpc.Unary(t, rpcnames.BlobsBeginProcedure, rpc.Decoded(begin), puts)
	rpc.Unary(t, rpcnames.BlobsWriteProcedure, rpc.Decoded(write), puts)
	rpc.Unary(t, rpcnames.BlobsFinishProcedure, rpc.Decoded(finish), puts)
	rpc.Unary(t, rpcnames.BlobsAbortProcedure, rpc.Decoded(abort), puts)
	rpc.Unary(t, rpcnames.BlobsDeleteProcedure, rpc.Decoded(remove), changing(auth.On(core.Write, core.Blobs, (*edriv1.DeleteBlobRequest).GetId)))
	rpc.Unary(t, rpcnames.BlobsReadProcedure, rpc.Decoded(read), auth.On(core.Read, core.Blobs, (*edriv1.ReadBlobRequest).GetId).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.BlobsListProcedure, rpc.Decoded(list), auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.BlobsGetUsageProcedure, rpc.Decoded(usage), auth.Part(core.Read, core.PartStatus).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.BlobsSetQuotaProcedure, rpc.Decoded(setQuota), auth.Part(core.Control, core.PartRetention).Audited(quotaSet))
}

// named is a request of a put.
type named interface {
	proto.Message
	GetName() string
}

// anyWithName returns the name in the permission for a put, whose id is not known before its end.
func anyWithName(name string) string { return blob.ID(name, "") }

func changing(n auth.Need) auth.Need {
	n.Changes = true
	return n.Unaudited(auth.DailyWork)
}

func storeOf(s *backend.Service) blobs.Store {
	return blobs.Store{Node: s.Config.Blobs, Rename: machines.BlobName}
}

func signed(n uint64) int64 { return int64(min(n, math.MaxInt64)) }

func infoMessage(b *blob.Info) *edriv1.BlobInfo {
	if b == nil {
		return nil
	}
	m := &edriv1.BlobInfo{Id: b.ID, Size: uint32(b.Size), Type: b.Type, Created: b.Created.UnixNano(), WithRun: b.WithRun}
	if !b.Expires.IsZero() {
		m.Expires = b.Expires.UnixNano()
	}
	return m
}

func begin(ctx context.Context, s *backend.Service, m *edriv1.BeginBlobRequest) (*edriv1.BeginBlobResponse, error) {
	existing, err := storeOf(s).Begin(ctx, blob.Upload{Name: m.Name, Key: m.Upload},
		blob.Options{Type: m.Type, TTL: time.Duration(m.Ttl), WithRun: m.WithRun, Size: signed(m.Size), SHA256: m.Sha256})
	return &edriv1.BeginBlobResponse{Blob: infoMessage(existing)}, err
}

func write(ctx context.Context, s *backend.Service, m *edriv1.WriteBlobRequest) (*edriv1.BlobsChanged, error) {
	return new(edriv1.BlobsChanged), storeOf(s).Write(ctx, blob.Upload{Name: m.Name, Key: m.Upload}, int(min(m.Index, math.MaxInt32)), m.Data)
}

func finish(ctx context.Context, s *backend.Service, m *edriv1.FinishBlobRequest) (*edriv1.BlobInfo, error) {
	info, err := storeOf(s).Finish(ctx, blob.Upload{Name: m.Name, Key: m.Upload}, signed(m.Size), m.Sha256)
	return infoMessage(&info), err
}

func abort(ctx context.Context, s *backend.Service, m *edriv1.AbortBlobRequest) (*edriv1.BlobsChanged, error) {
	return new(edriv1.BlobsChanged), storeOf(s).Abort(ctx, blob.Upload{Name: m.Name, Key: m.Upload})
}

func remove(ctx context.Context, s *backend.Service, m *edriv1.DeleteBlobRequest) (*edriv1.BlobsChanged, error) {
	return new(edriv1.BlobsChanged), storeOf(s).Delete(ctx, m.Id)
}

func read(ctx context.Context, s *backend.Service, m *edriv1.ReadBlobRequest) (*edriv1.ReadBlobResponse, error) {
	info, data, err := storeOf(s).Read(ctx, m.Id, int64(m.Offset), int(min(m.Length, math.MaxInt32)))
	return &edriv1.ReadBlobResponse{Blob: infoMessage(&info), Data: data}, err
}

func list(ctx context.Context, s *backend.Service, m *edriv1.ListBlobsRequest) (*edriv1.ListBlobsResponse, error) {
	limit, err := lists.LimitOfNames("blobs", m)
	if err != nil {
		return nil, err
	}
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	found, more, err := lists.Visible(auth.CallerOf(ctx).Hides(core.Read, core.Blobs), m.After, limit, func(b *blob.Info) string { return b.ID },
		func(after string, limit int) ([]blob.Info, bool, error) { return blobs.List(v, m.Prefix, after, limit) })
	response := &edriv1.ListBlobsResponse{More: more}
	for i := range found {
		response.Blobs = append(response.Blobs, infoMessage(&found[i]))
	}
	return response, err
}

func usage(ctx context.Context, s *backend.Service, _ *edriv1.GetBlobUsageRequest) (*edriv1.BlobUsage, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	u, err := blobs.UsageOf(v)
	return &edriv1.BlobUsage{Bytes: uint64(u.Bytes), Quota: uint64(u.Quota), Blobs: uint64(u.Blobs), Uploads: uint64(u.Uploads)}, err
}

func setQuota(ctx context.Context, s *backend.Service, m *edriv1.SetBlobQuotaRequest) (*edriv1.BlobsChanged, error) {
	if err := storeOf(s).SetQuota(ctx, signed(m.Bytes)); err != nil {
		return nil, err
	}
	s.Audit(ctx, quotaSet, new(jsonwrite.Object).Number("blob_bytes", m.Bytes))
	return new(edriv1.BlobsChanged), nil
}
