package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/workflows"
)

const (
	eventsCommit       unary[commitFrame, commitResultFrame] = edriv1connect.EventsCommitProcedure
	eventsCommitStream twoWay[commitsFrame, resultsFrame]    = edriv1connect.EventsCommitStreamProcedure
)

// Client talks to one cluster. Call Close when you no longer need it.
type Client struct {
	cfg      Config
	ownHTTP  bool // the client created its own HTTP client, because Config had none
	callers  callers
	declared defaults.Version // Config.Defaults
	hasLevel atomic.Bool      // checkLevel has succeeded
	// checking is true if the program only replays workflow histories and connects to no cluster. See noCluster.
	checking bool
	servers  *servers
	urgent   warnings.Reporter // logs warnings about wrong results, even if Config.Logger is nil
	advice   warnings.Reporter // logs only to Config.Logger
	epochs   epochs
	writes   ownWrites
	pool     pool
	reads    keyReads
	tunnels  tunnelLine
	sent     sentRequests

	ctx     context.Context // the client's own lifetime
	cancel  context.CancelCauseFunc
	running sync.WaitGroup // the background goroutines, which send commits, read keys and discover nodes

	// These intervals control how quickly the client notices a failed node or a new leader. They are fields so that
	// tests can change them. Their defaults are the constants watchInterval, firstPatience and leastPatience.
	watchEvery, silenceAfter, monitorPatience time.Duration

	mu       sync.Mutex
	closed   bool
	learning bool // the goroutine that discovers nodes (keepLearning) has been started
}

// New returns a client. It connects when it is first used.
func New(cfg Config) (*Client, error) {
	ownHTTP, urgent := cfg.HTTPClient == nil, cmp.Or(cfg.Logger, slog.Default())
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	declared, err := defaults.Parse(cfg.Defaults)
	if err != nil {
		return nil, err
	}
	checking := os.Getenv(workflows.CheckEnv) != ""
	callers := newCallers(cfg)
	if checking {
		callers.network, callers.sockets = &http.Client{Transport: noCluster{}}, nil
	}
	c := &Client{cfg: cfg, declared: declared, ownHTTP: ownHTTP, callers: callers, checking: checking, servers: newServers(cfg, callers), watchEvery: watchInterval, silenceAfter: firstPatience, monitorPatience: leastPatience}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.urgent = warnings.Reporter{Logger: urgent, Silence: cfg.Silence}
	c.advice = warnings.Reporter{Logger: cfg.Logger, Silence: cfg.Silence}
	c.epochs.logger = urgent
	warnings.SilenceInProcess(cfg.Silence)
	c.pool.client, c.servers.client = c, c
	c.reads.client, c.reads.wake, c.reads.first = c, make(chan struct{}, 1), &c.silenceAfter
	return c, nil
}

// Close ends all calls and releases the connections. A commit that is in progress fails with
// outcome_unknown. Closing twice is fine.
func (c *Client) Close() error {
	c.pool.close()
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.cancel(ErrClosed)
	c.running.Wait()
	c.callers.closeIdle()
	return nil
}

// start launches the goroutine that sends the commits of one queue. The goroutine runs until the client is closed.
func (c *Client) start(l *lane) {
	c.running.Go(l.run)
}

// launch runs f in a goroutine that Close waits for. If the client is already closed, it only returns false.
func (c *Client) launch(f func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.running.Go(f)
	return true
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
// With the defaults of 0.7, a duplicate event fails a commit that has other changes than appends, so that a repeated
// commit does not apply them again. The violation has the code exists, and the position of the first event.
func (c *Client) Commit(ctx context.Context, ops ...Op) (Result, error) {
	encoded, err := joinOps(c.completeOps(ctx, ops, false))
	if err != nil {
		return Result{}, err
	}
	if c.checking {
		return Result{Results: make([]OpResult, len(ops))}, nil
	}
	if err := c.checkLevel(ctx); err != nil {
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

// until returns a child of ctx that is also cancelled when the client closes. The caller must call the returned
// function to release the context.
func (c *Client) until(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(c.ctx, func() { cancel(context.Cause(c.ctx)) })
	return ctx, func() { stop(); cancel(nil) }
}

// streamEnd returns the error for a stream that should have stayed open.
func streamEnd(err error) *event.Error {
	if errors.Is(err, io.EOF) {
		return event.Errorf(event.CodeUnavailable, "server closed the stream")
	}
	return fromRPC(err)
}
