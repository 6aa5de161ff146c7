package meetings

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

var buildCommands = sync.OnceValue(func() error { return cluster.Build(context.Background(), filepath.Join(scratch, "bin")) })

// needsCommand prepares a row that calls edri.
func needsCommand(*testing.T) { check(buildCommands()) }

// edri runs the command line, and returns its standard output. When ctx ends, the command gets an interrupt.
func edri(ctx context.Context, server string, args ...string) (string, error) {
	var problems strings.Builder
	cmd := exec.CommandContext(ctx, filepath.Join(scratch, "bin", "edri"), append([]string{"--server", server}, args...)...)
	cmd.Stderr = &problems
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 30 * time.Second
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, strings.TrimSpace(problems.String()))
	}
	return string(out), nil
}

// says reports whether a command has failed with a message.
func says(err error, message string) bool {
	return err != nil && strings.Contains(err.Error(), message)
}
