package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/workflows"
)

// warmUpRounds is the length of each system's warm-up, in rounds. Node.js compiles for some thousand runs.
const warmUpRounds = 5

// runRate keeps some runs of three steps in flight for a time, and returns the runs a second.
type runRate func(ctx context.Context, inFlight int, d time.Duration) (float64, error)

// stepsBench has the systems of the part steps. Their processes last for all rounds.
type stepsBench struct {
	languageBench
	names     []string // in the order of the report
	systems   map[string]runRate
	processes []*cluster.Process
}

// steps compares runs of three steps in edri's SDKs with each other, and with the TypeScript SDKs of DBOS and Restate.
func (b *bench) steps(ctx context.Context) (err error) {
	if err := b.needs(npmPeers); err != nil {
		return err
	}
	database, stop, err := b.dbosDatabase()
	if err != nil {
		return err
	}
	defer stop()
	w, err := b.work(ctx, stepsInGo)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	s := &stepsBench{languageBench: languageBench{bench: b, client: c}, systems: map[string]runRate{}}
	defer func() { err = s.end(err) }()
	if err := s.startAll(ctx, database); err != nil {
		return err
	}
	if _, err := s.round(ctx, underWay, warmUpRounds*b.duration); err != nil {
		return err
	}
	for _, inFlight := range []int{underWay, 1} {
		if err := s.compareAt(ctx, inFlight); err != nil {
			return err
		}
	}
	return nil
}

func (s *stepsBench) startAll(ctx context.Context, database string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	others, err := otherLanguages(ctx)
	if err != nil {
		return err
	}
	for _, lang := range append([]language{{name: "Go"}}, others...) {
		s.names = append(s.names, lang.name)
		s.systems[lang.name], err = s.startWorker(ctx, lang)
		if err != nil {
			return fmt.Errorf("start the worker in %s: %w", lang.name, err)
		}
	}
	s.names = append(s.names, "DBOS")
	s.systems["DBOS"], err = s.startDBOS(ctx, database)
	if err != nil {
		return fmt.Errorf("start DBOS: %w", err)
	}
	if err := checkOffline(ctx); err != nil {
		fmt.Println("Restate is left out:", err)
		return nil
	}
	s.names = append(s.names, "Restate")
	s.systems["Restate"], err = s.startRestate(ctx)
	if err != nil {
		return fmt.Errorf("start Restate: %w", err)
	}
	return nil
}

// startWorker gives each language a workflow of its own, so that no worker takes another's runs. Go's worker runs already.
func (s *stepsBench) startWorker(ctx context.Context, lang language) (runRate, error) {
	workflow := stepsInGo.Name()
	if lang.command != nil {
		workflow += "-" + strings.ToLower(lang.name)
		env := append(lang.environment(s.cluster.URLs()), "BENCH_WORKFLOW="+workflow)
		if err := s.startProcess(lang.name, env, lang.command[0], lang.command[1], "work"); err != nil {
			return nil, err
		}
	}
	waiter := s.client.RunWaiter()
	rate := func(ctx context.Context, inFlight int, d time.Duration) (float64, error) {
		return closedLoop(inFlight, d, func(int) error {
			_, err := s.runStepsOf(ctx, waiter, workflow, 3)
			return err
		})
	}
	_, err := startSoon(ctx, s.client, workflows.Start{Type: workflow, Input: []byte("0")})
	return rate, err
}

func (s *stepsBench) startProcess(name string, env []string, program string, args ...string) error {
	p := cluster.NewProcess(name, filepath.Join(s.dir, name+".log"), program, env, args...)
	s.processes = append(s.processes, p)
	return p.Start()
}

// end kills the processes. It adds their output to an error.
func (s *stepsBench) end(cause error) error {
	errs := []error{cause}
	for _, p := range s.processes {
		if p.Running() {
			errs = append(errs, p.Kill())
		}
		output, _ := os.ReadFile(p.LogPath) // only to explain the error
		if cause != nil && len(output) > 0 {
			errs = append(errs, fmt.Errorf("%s:\n%.4000s", filepath.Base(p.LogPath), output))
		}
	}
	return errors.Join(errs...)
}

// round measures each system once.
func (s *stepsBench) round(ctx context.Context, inFlight int, d time.Duration) (rates, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(len(s.names))*d+2*time.Minute)
	defer cancel()
	found := rates{}
	for _, name := range s.names {
		rate, err := s.systems[name](ctx, inFlight, d)
		if err != nil {
			return nil, fmt.Errorf("%s with %d in flight: %w", name, inFlight, err)
		}
		found[name] = rate
	}
	return found, nil
}

// compareAt prints the medians of the rates, and of the ratios within each round.
func (s *stepsBench) compareAt(ctx context.Context, inFlight int) error {
	var rounds []rates
	for range s.rounds {
		found, err := s.round(ctx, inFlight, s.duration)
		if err != nil {
			return err
		}
		rounds = append(rounds, found)
	}
	median := func(figure func(rates) float64) float64 {
		var figures []float64
		for _, found := range rounds {
			figures = append(figures, figure(found))
		}
		return middle(figures)
	}
	fmt.Printf("runs of three steps, %d in flight:", inFlight)
	for _, name := range s.names {
		fmt.Printf(" %s %.0f/s;", name, median(func(r rates) float64 { return r[name] }))
	}
	fmt.Printf(" medians of %d rounds\n", s.rounds)
	for _, pair := range [][2]string{{"TypeScript", "Go"}, {"Python", "Go"}, {"TypeScript", "DBOS"}, {"TypeScript", "Restate"}} {
		if s.systems[pair[1]] == nil {
			continue
		}
		fmt.Printf("  %s has %.2f of %s\n", pair[0], median(func(r rates) float64 { return r[pair[0]] / r[pair[1]] }), pair[1])
	}
	return nil
}
