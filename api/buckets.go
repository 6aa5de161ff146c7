package api

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/managers/kv"
)

func addBuckets(t *table) {
	unary(t, edriv1connect.KeysCreateBucketProcedure, namedOp(ops.CreateBucket, (*edriv1.CreateBucket).GetName, (*service).changeBucket), byCommit.unaudited(inOwnStream))
	unary(t, edriv1connect.KeysUpdateBucketProcedure, namedOp(ops.UpdateBucket, (*edriv1.UpdateBucket).GetName, (*service).changeBucket), byCommit.unaudited(inOwnStream))
	unary(t, edriv1connect.KeysDeleteBucketProcedure, opWithoutResult[edriv1.DeleteBucket, edriv1.DeleteBucketResponse](ops.DeleteBucket), byCommit.unaudited(inOwnStream))
	unary(t, edriv1connect.KeysGetBucketProcedure, decoded((*service).getBucket),
		on(core.Read, core.Keys, func(r *edriv1.GetBucketRequest) string {
			return r.Name + "/*"
		}).unaudited(onlyReads))
	unary(t, edriv1connect.KeysListBucketsProcedure, decoded((*service).listBuckets), filtered.unaudited(onlyReads))
}

// changeBucket executes an operation and returns how the bucket is then.
func (s *service) changeBucket(ctx context.Context, op int32, body []byte, name string) (*edriv1.Bucket, error) {
	if _, err := s.executeOp(ctx, op, body); err != nil {
		return nil, err
	}
	return s.bucket(name)
}

func (s *service) bucket(name string) (*edriv1.Bucket, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	b, err := kv.BucketOf(v, name)
	if err != nil {
		return nil, err
	}
	return bucketMessage(&b), nil
}

func (s *service) getBucket(ctx context.Context, request *edriv1.GetBucketRequest) (*edriv1.Bucket, error) {
	if err := kv.CheckBucketName(request.Name); err != nil {
		return nil, err
	}
	if err := s.awaitKeys(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	return s.bucket(request.Name)
}

func (s *service) listBuckets(ctx context.Context, request *edriv1.ListBucketsRequest) (*edriv1.ListBucketsResponse, error) {
	limit, err := listedNames("buckets", request)
	if err != nil {
		return nil, err
	}
	if err := s.awaitKeys(ctx, request.Consistency, request.MinPosition); err != nil {
		return nil, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	response := &edriv1.ListBucketsResponse{}
	hides := callerOf(ctx).hides(core.Read, core.Keys)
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
