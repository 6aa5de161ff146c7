package workflowstest

import (
	"context"
	"slices"
	"uuid"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// hooksHolder gives the embedded field an unexported name.
type hooksHolder = hooks.Holder

func (c *Cluster) makeHooks() hooks.Hooks {
	return hooks.Hooks{
		Engine: c.engine, Node: c.node, Settle: c.settle, Restore: c.restore, CallOf: c.callOf, StallSearches: c.stalled.Store,
		Execute: func(ctx context.Context, op int32, body []byte) error {
			_, err := c.commit(ctx, wire.AppendOp(nil, op, body, nil))
			return err
		},
		Entries: func() []hooks.Entry {
			c.mu.Lock()
			defer c.mu.Unlock()
			return slices.Clip(c.entries)
		},
	}
}

// callOf implements hooks.Hooks.CallOf.
func (c *Cluster) callOf(request event.Event) (string, error) {
	for _, e := range c.mustRead(log.Query{Types: []string{request.Type}}) {
		if e.ID == request.ID && e.Source == request.Source {
			v := c.state.View()
			r, _, err := router.RequestOf(v, e.Position)
			v.Close()
			if err != nil || r.Call.IsZero() {
				return "", err
			}
			return r.Call.String(), nil
		}
	}
	return "", event.Errorf(event.CodeNotFound, "the journal has no request %s", request.ID)
}

// restore implements hooks.Hooks.Restore.
func (c *Cluster) restore(entries []hooks.Entry) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader.End()
	set := c.openLocked()
	for _, e := range entries {
		if err := c.enterEpochLocked(e.Epoch); err != nil {
			return err
		}
		c.applyEntryLocked(e.Data)
	}
	if err := c.enterEpochLocked(event.Epoch(uuid.New())); err != nil {
		return err
	}
	c.entries = append([]hooks.Entry{}, entries...)
	c.beginLocked(set)
	return nil
}

// enterEpochLocked moves the state to a new epoch, as a restore does, unless it is already in that epoch.
func (c *Cluster) enterEpochLocked(epoch event.Epoch) (err error) {
	if c.index > 0 && epoch != c.epoch {
		_, _, err = c.state.BeginLineage(core.Lineage{Epoch: epoch, Self: core.Member{ServerID: "test"}})
	}
	c.epoch = epoch
	return err
}
