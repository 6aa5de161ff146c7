package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nostart"
	"github.com/edri-io/edri/managers"
)

// Worker is a process worker that a node runs: an entry of the list workers in the YAML file. Each
// node that has the entry runs the worker, as one more member of the subscription.
type Worker struct {
	// Name is for the log, and unique in the file.
	Name string
	// Subscription is made, or changed, with the filter and other fields given here;
	// its name is the worker's by default.
	Subscription event.Subscription
	// Existing: no filter is given, and the subscription stays as it is.
	Existing bool
	// Start says where a new subscription begins. If it is zero, the worker runs only if its subscription exists, or
	// matches no stored event.
	Start managers.Start
	// Timeout of one event; 0: 30 s.
	Timeout time.Duration
	Process managers.Process
}

// workerGrace leaves enough of finishManagers to hand back unfinished deliveries, so
// that they are no failed attempts.
const workerGrace = finishManagers * 3 / 4

// Manager returns the manager that runs the worker. member is its name in the subscription.
func (w Worker) Manager(member string, logger *slog.Logger) (*managers.Manager, error) {
	m, err := managers.NewProcessWorker(w.Name, managers.Config{
		Subscription: w.Subscription, Existing: w.Existing, Start: w.Start, Timeout: w.Timeout, Grace: workerGrace,
		Member: member, Logger: logger,
	}, w.Process)
	if err != nil {
		return nil, fmt.Errorf("worker %s: %w", w.Name, err)
	}
	return m, nil
}

// workerCluster is the cluster as one worker of the configuration sees it. It chooses where the worker's subscription
// begins.
type workerCluster struct {
	*client.Client
	start   managers.Start
	deleted bool // the subscription was deleted, and the worker has not created it again yet
}

// run runs the worker's manager. A deletion of its subscription is an error like any other, because the node keeps
// following its configuration.
func (c *workerCluster) run(ctx context.Context, m *managers.Manager) error {
	err := m.Run(ctx, c)
	if !errors.Is(err, managers.ErrDeleted) {
		return err
	}
	c.deleted = true
	return fmt.Errorf("worker %s: its subscription was deleted, so the node creates it again for new events", m.Name())
}

// Subscribe implements managers.Cluster. It ignores the manager's default for the start.
func (c *workerCluster) Subscribe(ctx context.Context, s event.Subscription, _ managers.Start) error {
	start := c.start
	if c.deleted { // the worker may have handled the stored events
		start = managers.Start{Now: true}
	}
	err := c.Client.Subscribe(nostart.Ask(ctx), s, start)
	if nostart.IsRefusal(err) {
		return event.Errorf(event.CodeInvalid, "stored events may match the new subscription %s; "+
			`in the worker's entry, add "from: first" to handle them, or "from: now" to skip them`, s.Name)
	}
	c.deleted = c.deleted && err != nil
	return err
}
