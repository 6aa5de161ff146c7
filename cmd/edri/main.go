package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	_ "github.com/edri-io/edri/cmd/edri/internal/quickstart"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/traces"
)

func main() {
	runtime.MemProfileRate = 0 // nobody reads the samples, and each walks the stack, which is slow in SQLite
	ctx, cancel := context.WithCancelCause(context.Background())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() { // ends with the process
		<-signals
		cancel(app.ErrInterrupted)
		<-signals // asked twice: at once
		exit(exitInterrupted)
	}()
	flush := traces.Start("edri", slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})))
	code := run(ctx, os.Args[1:], os.LookupEnv, os.Stdin, os.Stdout, os.Stderr)
	flush()
	exit(code)
}

// exit ends the process, and the processes that its workers have started.
func exit(code int) {
	managers.KillProcesses()
	os.Exit(code)
}
