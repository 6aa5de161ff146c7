package config

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/edri-io/edri/event"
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

// FinishManagers is how long a node that stops waits for its managers.
const FinishManagers = 800 * time.Millisecond

// workerGrace leaves enough of FinishManagers to hand back unfinished deliveries, so
// that they are no failed attempts.
const workerGrace = FinishManagers * 3 / 4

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
