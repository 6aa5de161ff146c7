package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

// A language's program has five roles, by its arguments:
//
//	work                              is a worker of the workflow $BENCH_WORKFLOW, by default bench-steps
//	append SECONDS                    appends with 64 calls under way, and prints the rate
//	handle SECONDS SUBSCRIPTION MOST  handles 64 events at a time, up to MOST in all, and prints the rate
//	trips SECONDS                     prints the latencies of distant.callLatencies, as a JSON array of nanoseconds
//	scale CASE NAME N FILE            does a case of package scale, and prints its items and its processor time
//
// Go's side runs in this process, except for the role scale.
type language struct {
	name    string
	command []string // nil: Go
	env     []string
}

// otherLanguages returns the programs of this module's SDKs.
func otherLanguages(ctx context.Context) ([]language, error) {
	root, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return nil, fmt.Errorf("find the module's root: %w", err)
	}
	return languagesIn(ctx, filepath.Join(strings.TrimSpace(string(root)), "sdk"))
}

// languagesIn compiles the TypeScript SDK where it lies, and returns the programs of both SDKs.
func languagesIn(ctx context.Context, sdk string) ([]language, error) {
	python, typescript := filepath.Join(sdk, "python"), filepath.Join(sdk, "typescript")
	if out, err := exec.CommandContext(ctx, "npm", "run", "--prefix", typescript, "prepack").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compile the TypeScript SDK, which needs Node and npm: %w\n%s", err, out)
	}
	return []language{
		{"TypeScript", []string{"node", filepath.Join(typescript, "dist", "test", "bench.js")}, nil},
		{"Python", []string{"python3", filepath.Join(python, "tests", "bench.py")}, []string{"PYTHONPATH=" + python}},
	}, nil
}

type languageBench struct {
	*bench
	client *client.Client
}

func (lang language) environment(servers []string) []string {
	return append([]string{"EDRI_URL=" + strings.Join(servers, ",")}, lang.env...)
}

// rateOf runs a program in a role that prints a rate.
func (l *languageBench) rateOf(ctx context.Context, lang language, role string, args ...string) (float64, error) {
	args = append([]string{lang.command[1], role, fmt.Sprint(l.duration.Seconds())}, args...)
	cmd := exec.CommandContext(ctx, lang.command[0], args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), lang.environment(l.cluster.URLs())...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
}

// withWorker calls f while a worker in a language is connected to some servers.
func (l *languageBench) withWorker(ctx context.Context, lang language, servers []string, f func() error) error {
	if lang.command == nil { // a worker in Go connects to the leader's advertised address
		w, err := l.work(ctx, stepsInGo)
		if err != nil {
			return err
		}
		return errors.Join(f(), w.stop())
	}
	log := filepath.Join(l.dir, "worker.log")
	p := cluster.NewProcess(lang.name, log, lang.command[0], lang.environment(servers), lang.command[1], "work")
	if err := p.Start(); err != nil {
		return err
	}
	if err := f(); err != nil {
		output, _ := os.ReadFile(log) // only to explain the error
		return errors.Join(fmt.Errorf("%w; the workers wrote:\n%s", err, output), p.Kill())
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := p.Terminate(ctx)
	return err
}
