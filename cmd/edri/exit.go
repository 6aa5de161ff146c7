package main

import (
	"context"
	"errors"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/commands/workflow"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/backups"
)

// Exit codes.
const (
	exitOK          = 0
	exitError       = 1
	exitUsage       = 2
	exitNotFound    = 3
	exitConflict    = 4
	exitUnavailable = 5
	exitRunFailed   = 6
	exitAlarm       = 7
	exitDamage      = 11 // as of edri-server
	exitInterrupted = 130
)

// exitCode is the exit code of the process after err.
//
// An outcome that is not known is an error like others: a script that takes 5 for
// "try again" could otherwise append twice.
func exitCode(ctx context.Context, err error) int {
	if err == nil {
		return exitOK
	}
	if errors.Is(context.Cause(ctx), app.ErrInterrupted) {
		return exitInterrupted
	}
	if _, ok := errors.AsType[*cli.UsageError](err); ok {
		return exitUsage
	}
	if _, ok := errors.AsType[*workflow.RunFailedError](err); ok {
		return exitRunFailed
	}
	switch {
	case errors.Is(err, app.ErrUnhealthy):
		return exitAlarm
	case errors.Is(err, backups.ErrDamaged):
		return exitDamage
	case errors.Is(err, backups.ErrExists), errors.Is(err, backups.ErrNotEmpty), errors.Is(err, pki.ErrExists):
		return exitConflict
	}
	switch event.CodeOf(err) {
	case event.CodeNotFound:
		return exitNotFound
	case event.CodeRevisionConflict, event.CodeIDConflict, event.CodeCheckFailed, event.CodeExists,
		event.CodeStaleToken, event.CodeAlreadyAcked, event.CodeAlreadyAnswered, event.CodeRunEnded:
		return exitConflict
	case event.CodeUnavailable, event.CodeDeadlineExceeded, event.CodeOverloaded, event.CodeNotLeader,
		event.CodeNoResponder:
		return exitUnavailable
	}
	return exitError
}
