package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	report "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

// rates are the results of one round, by names for people.
type rates map[string]float64

// versions compares the rates of appends, deliveries, requests and runs with those of the binaries in the
// folder -old. Each version has a node and a command line of its own, and they are measured in turn.
func (b *bench) versions(ctx context.Context) error { return b.compareVersions(ctx, false) }

// versionRuns is versions for the runs alone.
func (b *bench) versionRuns(ctx context.Context) error { return b.compareVersions(ctx, true) }

func (b *bench) compareVersions(ctx context.Context, onlyRuns bool) (err error) {
	if b.old == "" {
		return errors.New("-old: name the folder of the other version's edri and edri-server")
	}
	both := [2]contender{{onlyRuns: onlyRuns}, {onlyRuns: onlyRuns}}
	if b.oldSDK != "" {
		if both[0].languages, err = languagesIn(ctx, b.oldSDK); err != nil {
			return err
		}
		if both[1].languages, err = otherLanguages(ctx); err != nil {
			return err
		}
	}
	for i, binaries := range []string{b.old, b.binaries} {
		dir, err := os.MkdirTemp(b.dir, "version")
		if err != nil {
			return err
		}
		c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: binaries, Nodes: 1})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.Close()) }()
		if err := c.WaitReady(ctx); err != nil {
			return err
		}
		both[i].cluster = c
	}
	return b.compareRates(ctx, both)
}

// contender is a cluster that is measured in turn with another.
type contender struct {
	cluster   *cluster.Cluster
	env       []string   // further environment of the command line, as NAME=value
	languages []language // whose runs are measured too
	onlyRuns  bool
}

// compareRates prints the rates of the second contender as ratios to those of the first.
func (b *bench) compareRates(ctx context.Context, both [2]contender) (err error) {
	ratios, names := map[string][]float64{}, []string(nil)
	for round := range b.rounds {
		var found [2]rates
		for i := range both {
			i ^= round % 2 // who begins has an advantage, or not
			if found[i], err = b.ratesOf(ctx, both[i]); err != nil {
				return err
			}
		}
		for name, rate := range found[1] {
			if round == 0 {
				names = append(names, name)
			}
			ratios[name] = append(ratios[name], rate/found[0][name])
		}
	}
	slices.Sort(names)
	for _, name := range names {
		slices.Sort(ratios[name])
		n := len(ratios[name])
		fmt.Printf("%-45s %.2f (of %d rounds half within %.2f and %.2f)\n",
			name, ratios[name][n/2], n, ratios[name][n/4], ratios[name][n-1-n/4])
	}
	return nil
}

// ratesOf measures a contender once.
func (b *bench) ratesOf(ctx context.Context, c contender) (rates, error) {
	var appends report.AppendReport
	var deliveries report.DeliverReport
	var runs report.WorkflowReport
	for command, into := range map[string]any{
		"append --producers 1,64,256 --duration " + b.duration.String():                                                                  &appends,
		"deliver --credits 1,64,256 --max-backlog 50000 --append-duration 500ms --live-duration 500ms --duration " + b.duration.String(): &deliveries,
		"workflow --in-flight 1,16 --duration " + b.duration.String():                                                                    &runs,
	} {
		if c.onlyRuns && into != &runs {
			continue
		}
		var out bytes.Buffer
		args := append([]string{"bench", "--output", "json", "--rounds", "1"}, strings.Fields(command)...)
		if err := edriAs(ctx, c.cluster, c.env, &out, args...); err != nil {
			return nil, err
		}
		if err := json.Unmarshal(out.Bytes(), into); err != nil {
			return nil, fmt.Errorf("read the report of edri %s: %w", command, err)
		}
	}
	found := rates{}
	for _, l := range appends.Levels {
		found[fmt.Sprintf("appends, %3d producers", l.Producers)] = l.Append.PerSecond
	}
	for _, d := range deliveries.Drains {
		found[fmt.Sprintf("deliveries, %3d credits", d.Credits)] = d.PerSecond
	}
	if !c.onlyRuns {
		found["requests, 1 caller"] = deliveries.Request.Request.PerSecond
	}
	for _, l := range runs.Levels {
		found[fmt.Sprintf("runs of three steps, %2d in flight", l.InFlight)] = l.Run.PerSecond
	}
	for _, lang := range c.languages {
		if err := b.addRunRates(ctx, c, lang, found); err != nil {
			return nil, fmt.Errorf("runs in %s: %w", lang.name, err)
		}
	}
	return found, nil
}

// addRunRates measures the runs of a contender's worker in a language.
func (b *bench) addRunRates(ctx context.Context, c contender, lang language, found rates) error {
	caller, err := client.New(client.Config{Servers: c.cluster.URLs()})
	if err != nil {
		return err
	}
	defer caller.Close()
	if _, err := stepsInGo.Start(ctx, caller, 0); err != nil { // defines the workflow before the worker is there
		return err
	}
	l := &languageBench{bench: b, client: caller}
	return l.withWorker(ctx, lang, c.cluster.URLs(), func() error {
		for _, inFlight := range []int{16, 1} {
			rate, err := l.runRate(ctx, inFlight)
			if err != nil {
				return err
			}
			found[fmt.Sprintf("runs of three steps, %s, %2d in flight", lang.name, inFlight)] = rate
		}
		return nil
	})
}
