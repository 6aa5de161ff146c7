package client

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/tunnelstream"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/managers"
)

var (
	_ managers.Cluster     = (*Client)(nil)
	_ managers.EpochReader = (*Client)(nil)
)

// Client talks to one cluster. Call Close when you no longer need it.
type Client struct {
	cfg     Config
	cluster nodes.Cluster
	urgent  warnings.Reporter // logs warnings about wrong results, even if Config.Logger is nil
	advice  warnings.Reporter // logs only to Config.Logger
	pool    pool
	reads   keyReads
	tunnels tunnelstream.Stream
	sent    sentRequests
}

// New returns a client. It connects when it is first used.
func New(cfg Config) (*Client, error) {
	ownHTTP, urgent := cfg.HTTPClient == nil, cmp.Or(cfg.Logger, slog.Default())
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	if err := defaults.Check(cfg.Defaults); err != nil {
		return nil, err
	}
	c := &Client{cfg: cfg}
	c.cluster.Init(nodes.Config{
		Addresses:       cfg.addresses(),
		HTTPClient:      cfg.HTTPClient,
		OwnHTTP:         ownHTTP,
		Checking:        checking.On(),
		AllowOlderNodes: cfg.AllowOlderNodes,
		GiveUpAfter:     cfg.GiveUpAfter,
		Logger:          cfg.Logger,
		RestoreLogger:   urgent,
	})
	c.urgent = warnings.Reporter{Logger: urgent, Silence: cfg.Silence}
	c.advice = warnings.Reporter{Logger: cfg.Logger, Silence: cfg.Silence}
	warnings.SilenceInProcess(cfg.Silence)
	c.pool.cluster = &c.cluster
	c.reads = keyReads{cluster: &c.cluster, wake: make(chan struct{}, 1), Patience: c.cluster.NewPatience()}
	c.tunnels = tunnelstream.Stream{Cluster: &c.cluster, Commit: c.commitTunnel}
	return c, nil
}

// Close ends all calls and releases the connections. A commit that is in progress fails with
// outcome_unknown. Closing twice is fine. A workflow worker cancels its steps, and returns an error
// that wraps ErrClosed.
func (c *Client) Close() error {
	c.pool.close()
	c.cluster.Close()
	return nil
}

// Append adds one event to a stream. If stream is "", it uses the event's subject, or its source if
// there is no subject. Append retries until ctx ends, and its retries never store the event twice.
//
// An event without an ID gets a new one. Set the ID if your program may append the event again, for
// example after outcome_unknown: the cluster then recognizes the duplicate.
//
// Append does not check the data against its content type; see event.CheckData.
func (c *Client) Append(ctx context.Context, stream string, expected event.Expected, e event.Event) (Appended, error) {
	result, err := c.Commit(ctx, AppendOp(stream, expected, e))
	if err != nil {
		return Appended{}, err
	}
	return result.Results[0].Appended, nil
}

// Commit executes the operations, all of them or none. If an operation fails in a commit with
// several operations, the error is check_failed and lists every violation.
//
// A duplicate event fails a commit that has other changes than appends, so that a repeated commit does not apply them
// again. The violation has the code exists, and the position of the first event.
func (c *Client) Commit(ctx context.Context, ops ...Op) (Result, error) {
	encoded, err := joinOps(ops)
	if err != nil {
		return Result{}, err
	}
	if c.cluster.Checking {
		return Result{Results: make([]OpResult, len(ops))}, nil
	}
	if err := c.cluster.CheckVersion(ctx); err != nil {
		return Result{}, err
	}
	var result Result
	if spans.On() {
		result, err = c.commitInSpan(ctx, encoded, len(ops))
	} else {
		result, err = c.pool.do(ctx, newCall(encoded, len(ops)))
	}
	if err == nil && len(result.Results) != len(ops) {
		return Result{}, event.Errorf(event.CodeInternal,
			"server answered %d of %d operations", len(result.Results), len(ops))
	}
	c.warnOfStarts(result.Results)
	return result, err
}
