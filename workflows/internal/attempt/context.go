package attempt

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/managers"
)

type contextKey struct{}

// attemptOf returns the attempt that ctx belongs to.
func attemptOf(ctx context.Context) *attempt {
	a, ok := ctx.Value(contextKey{}).(*attempt)
	if !ok {
		panic("workflows: the context is not that of a step's function")
	}
	return a
}

// Effects implements workflows.Effects.
func Effects(ctx context.Context) *managers.Effects { return &attemptOf(ctx).effects }

// EffectID implements workflows.EffectID.
func EffectID(ctx context.Context) string {
	a := attemptOf(ctx)
	a.gaveEffectID.Store(true)
	return a.IDs.Step(a.run.ID)
}

// Number implements workflows.Attempt.
func Number(ctx context.Context) int { return attemptOf(ctx).Attempt }

// Memo implements workflows.Memo.
func Memo(ctx context.Context) json.RawMessage { return attemptOf(ctx).Memo }

// RunID returns the id of the step's run.
func RunID(ctx context.Context) string { return attemptOf(ctx).run.ID }

// Blobs returns the cluster in which a step stores and reads blobs.
func Blobs(ctx context.Context) (blobio.Cluster, error) {
	cluster, ok := attemptOf(ctx).worker.Cluster.(blobio.Cluster)
	if !ok {
		return nil, errors.New("blobs need a worker whose cluster is a client or a test cluster")
	}
	return cluster, nil
}
