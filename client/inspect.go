package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const (
	inspectWhoAmI    nodes.Unary[edriv1.WhoAmIRequest, edriv1.Identity]             = rpcnames.InspectWhoAmIProcedure
	inspectRates     nodes.Unary[edriv1.RatesRequest, edriv1.RatesResponse]         = rpcnames.InspectRatesProcedure
	inspectCountRuns nodes.Unary[edriv1.CountRunsRequest, edriv1.CountRunsResponse] = rpcnames.InspectCountRunsProcedure
)

// Identity describes the principal as which the client is authenticated, and its permissions.
type Identity struct {
	// Principal has one of these forms: token/NAME, client/NAME, cert/NAME, oidc/NAME, node/NAME, local or anonymous.
	Principal string
	// Roles are the principal's roles and the roles of the principal "anonymous", sorted by name.
	Roles []string
	// Everything is true if the principal may do everything. Otherwise Grants say what it may do.
	Everything bool
	Grants     []Grant
	// Person is zero unless the client uses single sign-on.
	Person Person
}

// Identity returns the client's principal and permissions. Any authenticated client may call it, even without a role.
func (c *Client) Identity(ctx context.Context) (Identity, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, inspectWhoAmI, &edriv1.WhoAmIRequest{})
	return Identity{
		Principal: m.GetPrincipal(), Roles: m.GetRoles(), Everything: m.GetEverything(),
		Grants: grantsOf(m.GetGrants()), Person: personOf(m.GetPerson()),
	}, err
}

// RateSample counts the cluster's work in about 10 s.
type RateSample struct {
	End      time.Time
	Interval time.Duration
	Events   uint64
	// Deliveries counts finished delivery attempts. FailedDeliveries counts the attempts among them that failed.
	// DeadLetters counts the failed attempts that made their event a dead letter.
	Deliveries, FailedDeliveries, DeadLetters uint64
	// RunsFailed includes runs that timed out.
	RunsStarted, RunsCompleted, RunsFailed uint64
	// CommitP99 is the 99th percentile of the time that a majority of the nodes took to store a Raft log entry. It is
	// 0 if the node was not the leader during the sample, or stored no entry.
	CommitP99 time.Duration
}

// Rates returns the cluster's throughput samples of the last hour, oldest first. Each node keeps its own samples in
// memory, and Rates returns the leader's. Samples are missing for times at which that node was down or not ready.
func (c *Client) Rates(ctx context.Context) ([]RateSample, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, inspectRates, &edriv1.RatesRequest{})
	var list []RateSample
	for _, s := range m.GetSamples() {
		list = append(list, RateSample{
			End: timeOf(s.End), Interval: time.Duration(s.Interval), Events: s.Events,
			Deliveries: s.Deliveries, FailedDeliveries: s.FailedDeliveries, DeadLetters: s.DeadLetters,
			RunsStarted: s.RunsStarted, RunsCompleted: s.RunsCompleted, RunsFailed: s.RunsFailed, CommitP99: time.Duration(s.CommitP99),
		})
	}
	return list, err
}

// RunCounts counts the cluster's runs by workflow and status.
type RunCounts struct {
	Counts []RunCount // sorted by workflow, then by status; counts of 0 are omitted
	// Complete is false while the node is still counting runs after startup. The counts are too low then.
	Complete bool
}

// RunCount is how many runs of a workflow have one status.
type RunCount struct {
	Type   string
	Status run.Status
	Paused bool // paused runs have the status running, but are counted separately
	Runs   uint64
}

// CountRuns counts the runs of the workflows that the client may read. It takes no longer for many runs
// than for few. The counts may lag behind, as a stale read does.
func (c *Client) CountRuns(ctx context.Context) (RunCounts, error) {
	return c.CountMatchingRuns(ctx, "")
}

// CountMatchingRuns is CountRuns for the runs that match a filter; see RunPages. The node reads up to
// 100,000 runs for it. If that is not enough, Complete is false.
func (c *Client) CountMatchingRuns(ctx context.Context, filter string) (RunCounts, error) {
	m, err := nodes.Invoke(ctx, c.askCaughtUp, inspectCountRuns, &edriv1.CountRunsRequest{Filter: filter})
	counts := RunCounts{Complete: m.GetComplete()}
	for _, n := range m.GetCounts() {
		counts.Counts = append(counts.Counts, RunCount{Type: n.Type, Status: runwire.StatusOf(n.Status), Paused: n.Paused, Runs: n.Runs})
	}
	return counts, err
}
