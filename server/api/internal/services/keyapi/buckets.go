package keyapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/lists"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerBuckets(t *rpc.Table) {
	rpc.Unary(t, rpcnames.KeysCreateBucketProcedure, rpc.NamedOp(ops.CreateBucket, (*edriv1.CreateBucket).GetName, changeBucket), auth.ByCommit.Unaudited(auth.InOwnStream))
	rpc.Unary(t, rpcnames.KeysUpdateBucketProcedure, rpc.NamedOp(ops.UpdateBucket, (*edriv1.UpdateBucket).GetName, changeBucket), auth.ByCommit.Unaudited(auth.InOwnStream))
	rpc.Unary(t, rpcnames.KeysDeleteBucketProcedure, rpc.OpWithoutResult[edriv1.DeleteBucket, edriv1.DeleteBucketResponse](ops.DeleteBucket), auth.ByCommit.Unaudited(auth.InOwnStream))
	rpc.Unary(t, rpcnames.KeysGetBucketProcedure, rpc.Decoded(getBucket),
		auth.On(core.Read, core.Keys, func(r *edriv1.GetBucketRequest) string {
			return r.Name + "/*"
		}).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.KeysListBucketsProcedure, rpc.Decoded(listBuckets), auth.Filtered.Unaudited(auth.OnlyReads))
}

// changeBucket executes an operation and returns how the bucket is then.
func changeBucket(ctx context.Context, s *backend.Service, op int32, body []byte, name string) (*edriv1.Bucket, error) {
	if _, err := s.ExecuteOp(ctx, op, body); err != nil {
		return nil, err
	}
	return describeBucket(s, name)
}

func describeBucket(s *backend.Service, name string) (*edriv1.Bucket, error) {
	v := s.Config.Node.View()
	defer v.Close()
	b, err := kv.BucketOf(v, name)
	if err != nil {
		return nil, err
	}
	return bucketMessage(&b), nil
}

func getBucket(ctx context.Context, s *backend.Service, request *edriv1.GetBucketRequest) (*edriv1.Bucket, error) {
	if err := kv.CheckBucketName(request.Name); err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	return describeBucket(s, request.Name)
}

func listBuckets(ctx context.Context, s *backend.Service, request *edriv1.ListBucketsRequest) (*edriv1.ListBucketsResponse, error) {
	limit, err := lists.LimitOfNames("buckets", request)
	if err != nil {
		return nil, err
	}
	if err := s.AwaitFresh(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	response := &edriv1.ListBucketsResponse{}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.Keys)
	for b, err := range kv.Buckets(v, request.Prefix, request.After) {
		if err != nil {
			return nil, err
		}
		if hides != nil && hides(b.Name+"/*") {
			continue
		}
		if response.More = len(response.Buckets) == limit; response.More {
			break
		}
		response.Buckets = append(response.Buckets, bucketMessage(&b))
	}
	return response, nil
}

func bucketMessage(b *kv.Bucket) *edriv1.Bucket {
	return &edriv1.Bucket{
		Name: b.Name, Id: b.ID, Keys: b.Keys, ValueBytes: b.ValueBytes,
		Config: &edriv1.BucketConfig{
			History: uint32(b.Config.History), Ttl: int64(b.Config.TTL), MaxValueBytes: uint32(b.Config.MaxValueBytes),
			MaxKeys: b.Config.MaxKeys, KeepDeleted: int64(b.Config.KeepDeleted),
		},
	}
}
