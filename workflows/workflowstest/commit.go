package workflowstest

import (
	"context"
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/workflows/engine"
)

// heldBackTimeout is how long Cluster.commit retries while the leader holds back signals for a run that is
// about to end.
const heldBackTimeout = 5 * time.Second

// execute executes a message as the one operation of a commit, as a node's API does.
func (c *Cluster) execute(ctx context.Context, op int32, m proto.Message) (wire.OpResult, error) {
	encoded, err := runwire.EncodeOp(op, m)
	if err != nil {
		return wire.OpResult{}, err
	}
	return c.commit(ctx, encoded)
}

// commit executes a commit, and returns the result of its first operation.
func (c *Cluster) commit(ctx context.Context, encoded []byte) (wire.OpResult, error) {
	until := time.Now().Add(heldBackTimeout)
	pauses := timing.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for {
		c.mu.Lock()
		result, refused := c.commitLocked(encoded)
		c.settleLocked()
		c.mu.Unlock()
		if refused == nil {
			refused = failureOf(result)
		}
		if refused != nil && engine.IsLooking(refused) && time.Now().Before(until) && timing.Sleep(ctx, pauses.Next()) == nil {
			continue
		}
		if refused != nil {
			return wire.OpResult{}, refused
		}
		var r wire.CommitResult
		if err := r.Decode(result); err != nil || len(r.Ops) == 0 {
			return wire.OpResult{}, err
		}
		return r.Ops[0], nil
	}
}

// commitLocked checks an edri.v1.Commit as a node does, executes it and returns its result. An error says
// that the commit was not executed.
func (c *Cluster) commitLocked(b []byte) ([]byte, *event.Error) {
	info, err := c.mux.CheckCommit(b, event.DefaultLimits())
	if err != nil {
		return nil, event.AsError(err)
	}
	sealed := core.SealCommit(nil, b, info, 0)
	if info.Held {
		if refused := c.mux.Admit(sealed, nil); refused != nil {
			return nil, refused
		}
	}
	return c.applyLocked(sealed), nil
}

// failureOf returns the error of a commit's result, nil if it took effect.
func failureOf(result []byte) *event.Error {
	failed, err := core.DecodeResultError(result)
	if err != nil {
		return event.Errorf(event.CodeInternal, "decode the result: %v", err)
	}
	return failed
}

// encodeJSON encodes a value such as the input of a signal. It returns "" for nil.
func encodeJSON(what string, v any) (string, error) {
	switch v := v.(type) {
	case nil:
		return "", nil
	case json.RawMessage:
		return string(v), nil // pass it on unchanged; the cluster validates it
	}
	b, err := json.Marshal(v)
	if err != nil {
		return "", event.Errorf(event.CodeInvalid, "%s: %v", what, err)
	}
	return string(b), nil
}
