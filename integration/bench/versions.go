package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	report "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

// rates are the results of one round, by names for people.
type rates map[string]float64

// versions compares the rates of appends, keys, deliveries, requests, runs and searches with the rates of the binaries in the
// folder -old. Each version has a cluster and a command line of its own, and they are measured in turn.
func (b *bench) versions(ctx context.Context) error {
	trials, err := b.chosenTrials()
	if err != nil {
		return err
	}
	if b.old == "" {
		return errors.New("-old: name the folder of the other version's edri and edri-server")
	}
	var both [2]contender
	if b.oldSDK != "" {
		if both[0].languages, err = languagesIn(ctx, b.oldSDK); err != nil {
			return err
		}
		if both[1].languages, err = otherLanguages(ctx); err != nil {
			return err
		}
	}
	return b.withBothVersions(ctx, func(clusters [2]*cluster.Cluster) error {
		both[0].cluster, both[1].cluster = clusters[0], clusters[1]
		return b.compareRates(ctx, both, trials)
	})
}

// withBothVersions calls f with a cluster of the version -old, and a cluster of this version.
func (b *bench) withBothVersions(ctx context.Context, f func([2]*cluster.Cluster) error) (err error) {
	var both [2]*cluster.Cluster
	for i, binaries := range []string{b.old, b.binaries} {
		dir, err := os.MkdirTemp(b.dir, "version")
		if err != nil {
			return err
		}
		c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: binaries, Nodes: b.nodes})
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.Close()) }()
		if err := c.WaitReady(ctx); err != nil {
			return err
		}
		both[i] = c
	}
	return f(both)
}

const allRates = "appends,keys,deliveries,runs,searches"

// chosenTrials returns the trials that -rates names.
func (b *bench) chosenTrials() (trials []trial, _ error) {
	byName := map[string][]trial{
		"appends":    {b.appendRates},
		"keys":       {b.keyRates},
		"deliveries": {b.deliveryRates, b.sdkEventRates},
		"runs":       {b.runRates, b.signaledRunRates, b.sdkRunRates},
		"searches":   b.searchTrials(),
	}
	for name := range strings.SplitSeq(b.rates, ",") {
		if byName[name] == nil {
			return nil, fmt.Errorf("-rates: %q is none of %s", name, allRates)
		}
		trials = append(trials, byName[name]...)
	}
	return trials, nil
}

// contender is a cluster that is measured in turn with another.
type contender struct {
	cluster   *cluster.Cluster
	env       []string   // further environment of the command line, as NAME=value
	languages []language // whose rates are measured too
}

// A trial measures some rates once. It is short, so that both contenders meet the machine at one speed.
type trial func(ctx context.Context, c contender, found rates) error

// compareRates prints the rates of the second contender as ratios to those of the first.
func (b *bench) compareRates(ctx context.Context, both [2]contender, trials []trial) error {
	for _, measure := range trials {
		ratios := map[string][]float64{}
		for round := range b.rounds {
			found := [2]rates{{}, {}}
			for i := range both {
				i ^= round % 2 // who begins has an advantage, or not
				if err := measure(ctx, both[i], found[i]); err != nil {
					return err
				}
			}
			for name, rate := range found[1] {
				ratios[name] = append(ratios[name], rate/found[0][name])
			}
		}
		for _, name := range slices.Sorted(maps.Keys(ratios)) {
			low, middle, high := medianWithin(ratios[name])
			fmt.Printf("%-45s %.3f (median of %d rounds; likely %.2f to %.2f)\n", name, middle, b.rounds, low, high)
		}
	}
	return nil
}

// medianWithin returns the median of samples, between the bounds of its 95% confidence interval.
// With fewer than six samples, the bounds are less sure than that.
func medianWithin(samples []float64) (low, middle, high float64) {
	sorted, n := slices.Sorted(slices.Values(samples)), len(samples)
	outside := max(0, int(float64(n-1)/2-0.98*math.Sqrt(float64(n))))
	return sorted[outside], sorted[n/2], sorted[n-1-outside]
}

// once runs one round of a command of edri bench, and decodes its report.
func (b *bench) once(ctx context.Context, c contender, into any, command string) error {
	args := fmt.Sprintf("bench %s --output json --rounds 1 --duration %v --warmup %v", command, b.duration, b.duration/4)
	var out bytes.Buffer
	if err := edriAs(ctx, c.cluster, c.env, &out, strings.Fields(args)...); err != nil {
		return err
	}
	if err := json.Unmarshal(out.Bytes(), into); err != nil {
		return fmt.Errorf("read the report of edri bench %s: %w", command, err)
	}
	return nil
}

func (b *bench) appendRates(ctx context.Context, c contender, found rates) error {
	var r report.AppendReport
	err := b.once(ctx, c, &r, "append --producers 1,64,256")
	for _, l := range r.Levels {
		found[fmt.Sprintf("appends, %3d producers", l.Producers)] = l.Append.PerSecond
	}
	return err
}

func (b *bench) keyRates(ctx context.Context, c contender, found rates) error {
	var r report.KeysReport
	err := b.once(ctx, c, &r, "kv --clients 64")
	for _, l := range r.Levels {
		found[fmt.Sprintf("gets, %d clients", l.Clients)] = l.Read.PerSecond
		found[fmt.Sprintf("puts, %d clients", l.Clients)] = l.Put.PerSecond
	}
	return err
}

func (b *bench) deliveryRates(ctx context.Context, c contender, found rates) error {
	var r report.DeliverReport
	err := b.once(ctx, c, &r, "deliver --credits 1,64,256 --max-backlog 50000 --live-duration 100ms --append-duration "+b.duration.String())
	for _, d := range r.Drains {
		found[fmt.Sprintf("deliveries, %3d credits", d.Credits)] = d.PerSecond
	}
	found["requests, 1 caller"] = r.Request.Request.PerSecond
	return err
}

func (b *bench) runRates(ctx context.Context, c contender, found rates) error {
	var r report.WorkflowReport
	err := b.once(ctx, c, &r, "workflow --in-flight 1,64")
	for _, l := range r.Levels {
		found[fmt.Sprintf("runs of three steps, %2d in flight", l.InFlight)] = l.Run.PerSecond
	}
	return err
}

func (b *bench) sdkEventRates(ctx context.Context, c contender, found rates) error {
	return b.inEachLanguage(c, func(l *languageBench, lang language) (err error) {
		found["appends, "+lang.name], err = l.rateOf(ctx, lang, "append")
		if err != nil {
			return err
		}
		found["deliveries, "+lang.name], err = l.deliveryRate(ctx, lang)
		return err
	})
}

func (b *bench) sdkRunRates(ctx context.Context, c contender, found rates) error {
	return b.inEachLanguage(c, func(l *languageBench, lang language) error {
		if _, err := stepsInGo.Start(ctx, l.client, 0); err != nil { // defines the workflow before the worker is there
			return err
		}
		return l.withWorker(ctx, lang, c.cluster.URLs(), func() error {
			for _, inFlight := range []int{64, 1} {
				rate, err := l.runRate(ctx, inFlight)
				if err != nil {
					return err
				}
				found[fmt.Sprintf("runs of three steps, %s, %2d in flight", lang.name, inFlight)] = rate
			}
			return nil
		})
	})
}

func (b *bench) inEachLanguage(c contender, measure func(*languageBench, language) error) error {
	caller, err := client.New(client.Config{Servers: c.cluster.URLs(), AllowOlderNodes: true})
	if err != nil {
		return err
	}
	defer caller.Close()
	l := &languageBench{bench: &bench{settings: b.settings, dir: b.dir, cluster: c.cluster}, client: caller}
	for _, lang := range c.languages {
		if err := measure(l, lang); err != nil {
			return fmt.Errorf("%s: %w", lang.name, err)
		}
	}
	return nil
}
