package machines

import (
	"log/slog"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/core/registry"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
	"github.com/edri-io/edri/router/tunnels"
	"github.com/edri-io/edri/server/owners"
	"github.com/edri-io/edri/workflows/engine"
)

// Set has the state machines of one node.
type Set struct {
	Timers    *timers.Table
	Router    *router.Router
	Keys      *kv.Machine
	Schedules *cron.Scheduler
	Workflows *engine.Engine
	Access    *access.Access
	Types     *registry.Registry
	Links     *links.Machine
	Tunnels   *tunnels.Tunnels
	Blobs     *blobs.Machine
	Owners    *owners.Machine
}

// New returns connected state machines. They check commits against the limits.
func New(limits event.Limits, logger *slog.Logger) *Set {
	s := &Set{Timers: timers.New(), Access: access.New(), Types: registry.New(), Links: links.New()}
	s.Router = router.New(s.Timers, logger)
	s.Keys = kv.New(s.Timers)
	s.Schedules = cron.New(s.Timers, s.Router, s.Keys, logger)
	s.Workflows = engine.New(s.Timers, s.Router, logger)
	s.Tunnels = tunnels.New(s.Timers, s.Router, logger)
	s.Blobs = blobs.New(s.Timers, blobs.Runs{Exists: engine.HasRun, Origin: engine.OriginOfName})
	s.Workflows.OnIDFreed(s.Blobs.RunIDFreed)
	s.Tunnels.IsKept = s.Types.IsKept
	s.Router.Limits, s.Keys.Limits, s.Schedules.Limits, s.Workflows.Limits = limits, limits, limits, limits
	s.Router.Tell(s.Schedules)
	s.Router.Tell(s.Workflows)
	s.Schedules.Runs = s.Workflows
	s.Workflows.Tell(s.Schedules)
	s.Workflows.Delay(s.Schedules)
	s.Owners = owners.New(s.Blobs)
	return s
}

// List returns the machines for core.NewMux. The state hash depends on their order, so a new
// machine goes last.
func (s *Set) List() []core.Machine {
	return []core.Machine{s.Timers, s.Router, s.Keys, s.Schedules, s.Workflows, s.Access, s.Types, s.Links, s.Tunnels, s.Blobs, s.Owners}
}
