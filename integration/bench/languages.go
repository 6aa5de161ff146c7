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

// A language's program has three roles, by its arguments:
//
//	work                              is a worker of the workflows bench-held and $BENCH_WORKFLOW, by default bench-steps
//	append SECONDS                    appends with 64 calls under way, and prints the rate
//	handle SECONDS SUBSCRIPTION MOST  handles 64 events at a time, up to MOST in all, and prints the rate
//
// Go's side runs in this process.
type language struct {
	name    string
	command []string // nil: Go
	env     []string
}

// languages compares the SDKs with Go, and measures their host.
func (b *bench) languages(ctx context.Context) error {
	others, err := otherLanguages(ctx)
	if err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	l := &languageBench{b, c, append([]language{{name: "Go"}}, others...)}
	for _, measure := range []func(context.Context) error{l.heldRuns, l.replays, l.appends, l.deliveries} {
		if err := measure(ctx); err != nil {
			return err
		}
	}
	return nil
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
	all    []language // Go first
}

// rates measures all languages in each round, and prints the medians and their ratios to Go's.
func (l *languageBench) rates(what string, measure func(language) (float64, error)) error {
	rates := make([][]float64, len(l.all))
	for range l.rounds {
		for i, lang := range l.all {
			rate, err := measure(lang)
			if err != nil {
				return fmt.Errorf("%s, %s: %w", what, lang.name, err)
			}
			rates[i] = append(rates[i], rate)
		}
	}
	fmt.Printf("%s: Go %.0f/s;", what, middle(rates[0]))
	for i, lang := range l.all[1:] {
		fmt.Printf(" %s %.0f/s, %.2f of Go;", lang.name, middle(rates[i+1]), middle(rates[i+1])/middle(rates[0]))
	}
	fmt.Printf(" medians of %d rounds\n", l.rounds)
	return nil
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
	if lang.command == nil {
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
