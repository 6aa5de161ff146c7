package workflows

import (
	"context"

	"github.com/edri-io/edri/internal/format/run"
)

// Client is the part of a cluster that starts runs and talks to them, from outside of their code.
// Package client implements it, and so does package workflowstest for tests.
type Client interface {
	// StartRun starts a run once, and returns its ID and number. If s has no ID, StartRun generates an ID. The
	// boolean result is false if the run existed already. The error is not_found if the workflow, or the requested
	// version, is unknown.
	StartRun(ctx context.Context, s Start) (run RunID, byThis bool, err error)
	// WaitRun waits until a run and all runs that continue it have ended.
	WaitRun(ctx context.Context, run RunID) (RunOutcome, error)
	// SignalRun sends a run a signal, once.
	SignalRun(ctx context.Context, run RunID, s Signal) error
	// QueryRun sends a query to a run's code, even after the run has ended. An error from the code
	// is an *Error.
	QueryRun(ctx context.Context, run RunID, name string, input []byte) ([]byte, error)
	// UpdateRun asks a run's code to change something, and returns its answer. If the update is
	// refused or fails, the error is an *Error. Calls with the same id count as one update; an
	// empty id makes a new one.
	UpdateRun(ctx context.Context, run RunID, id, name string, input []byte) ([]byte, error)
	// Define registers a workflow, like Cluster.Define, so that runs can start before the first
	// worker.
	Define(ctx context.Context, d Definition) error
}

// RunID names a run by its ID and its unique number. If Number is 0, it names the latest run with that ID.
// Queries, signals, updates and cancels follow the run through ContinueAsNew, as WaitRun does.
type RunID = run.RunID

// RunOutcome is how a run ended.
type RunOutcome = run.RunOutcome
