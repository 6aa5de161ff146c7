// Package hooks lets the simulator reach into a workflowstest.Cluster, without public names for that.
//
// The cluster embeds a [Holder], whose only method is unexported. So only [Of] can call it.
package hooks

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine"
)

// Hooks gives the simulator the internals of an in-memory test cluster. Users' tests do not need them.
type Hooks struct {
	Engine *engine.Engine
	Node   engine.Node
	// Execute commits one encoded operation.
	Execute func(ctx context.Context, op int32, body []byte) error
	// Settle makes the leader do its pending work. Call it after using the Engine or Node hooks directly.
	Settle func()
	// StallSearches stops or continues the leader's searches for the events that runs wait for, as a backlog would.
	StallSearches func(stalled bool)
	// Restore replaces the state of an unused cluster by applying the given log entries, in a new epoch.
	// The cluster then records all its log entries. Call Of again afterwards.
	Restore func(entries []Entry) error
	// Entries returns the log entries that Restore got, and all later entries. Each prefix of the list can
	// serve as a backup.
	Entries func() []Entry
	// CallOf returns the hash from which the router derives a request's effect id, or "" if there is none.
	CallOf func(request event.Event) (string, error)
}

// Entry is an entry of the cluster's log.
type Entry struct {
	Epoch event.Epoch
	Data  []byte
}

// Holder is embedded in a cluster, so that Of can get the cluster's hooks.
type Holder struct{ get func() Hooks }

// NewHolder returns a Holder of the hooks that the get callback returns.
func NewHolder(get func() Hooks) Holder { return Holder{get} }

func (h Holder) hooks() Hooks { return h.get() }

// Of returns the hooks of a cluster.
func Of(cluster interface{ hooks() Hooks }) Hooks { return cluster.hooks() }
