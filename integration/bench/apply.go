package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
)

// recording is work that 64 callers do on a cluster. It is small enough for the Raft log to keep all of it.
type recording struct {
	name   string
	pieces int
	do     func(ctx context.Context, l *languageBench, waiter *client.RunWaiter, piece int) error
}

const recordingCallers = 64

var recordings = []recording{
	{"appends of 256 bytes", 1000 * recordingCallers, func(ctx context.Context, l *languageBench, _ *client.RunWaiter, piece int) error {
		e := event.Event{ID: fmt.Sprint(piece), Source: "/bench", Type: "bench", Data: fmt.Appendf(nil, `"%0254d"`, piece)}
		_, err := l.client.Append(ctx, fmt.Sprint("order/", piece%1000), event.ExpectAny, e)
		return err
	}},
	{"runs of three steps", 100 * recordingCallers, func(ctx context.Context, l *languageBench, waiter *client.RunWaiter, _ int) error {
		_, err := l.runSteps(ctx, waiter, 3)
		return err
	}},
}

// apply measures the processor time of apply on recorded entries. With -old, that version records them, and both
// versions apply them.
func (b *bench) apply(ctx context.Context) error {
	if (b.old == "") != (b.oldSDK == "") {
		return errors.New("to compare with another version, give both -old and -old-sdk")
	}
	sources := []string{"."}
	if b.old != "" {
		sources = append(sources, filepath.Join(b.oldSDK, ".."))
	}
	var programs []string
	for _, source := range sources {
		program, err := b.build(ctx, source, "./integration/bench/replay")
		if err != nil {
			return err
		}
		programs = append(programs, program)
	}
	for _, r := range recordings {
		log, err := b.record(ctx, r)
		if err != nil {
			return err
		}
		if err := b.compareReplays(ctx, r, log, programs); err != nil {
			return err
		}
	}
	return nil
}

// build compiles a command, given as a package or a file, with the packages of a checkout.
func (b *bench) build(ctx context.Context, source, command string) (program string, _ error) {
	made, err := os.MkdirTemp(b.dir, "build")
	program, absErr := filepath.Abs(filepath.Join(made, "program"))
	if err := errors.Join(err, absErr); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", program, command)
	cmd.Dir, cmd.Stderr = source, os.Stderr
	return program, cmd.Run()
}

// record does the work on a new cluster, and returns the folder of its leader's Raft log.
func (b *bench) record(ctx context.Context, r recording) (log string, err error) {
	dir, err := os.MkdirTemp(b.dir, "recording")
	if err != nil {
		return "", err
	}
	nodes, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: cmp.Or(b.old, b.binaries), Nodes: b.nodes})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, nodes.Close()) }()
	if err := nodes.WaitReady(ctx); err != nil {
		return "", err
	}
	err = b.inEachLanguage(contender{cluster: nodes, languages: []language{{name: "Go"}}}, func(l *languageBench, inGo language) error {
		return l.withWorker(ctx, inGo, nodes.URLs(), func() error { return r.doAll(ctx, l) })
	})
	if err != nil {
		return "", err
	}
	leader, err := nodes.Leader(ctx)
	if err != nil {
		return "", err
	}
	return filepath.Join(leader.DataDir, "raft"), nil
}

func (r recording) doAll(ctx context.Context, l *languageBench) error {
	if _, err := stepsInGo.Start(ctx, l.client, 0); err != nil { // defines the workflow before the worker is there
		return err
	}
	waiter, errs := l.client.RunWaiter(), make([]error, recordingCallers)
	var callers sync.WaitGroup
	for i := range errs {
		callers.Go(func() {
			for piece := i; piece < r.pieces && errs[i] == nil; piece += recordingCallers {
				errs[i] = r.do(ctx, l, waiter, piece)
			}
		})
	}
	callers.Wait()
	return cmp.Or(errs...)
}

// compareReplays prints the time of the first program, and its ratio to the time of the second, if there is one.
func (b *bench) compareReplays(ctx context.Context, r recording, log string, programs []string) error {
	times, hashes := make([][]float64, len(programs)), map[uint64]bool{}
	for round := range b.rounds {
		for i := range programs {
			i = (i + round) % len(programs)
			took, hash, err := b.replayLog(ctx, programs[i], log)
			if err != nil {
				return err
			}
			times[i], hashes[hash] = append(times[i], took.Seconds()/float64(r.pieces)), true
		}
	}
	if len(hashes) != 1 {
		return fmt.Errorf("%s: the same entries have led to %d states", r.name, len(hashes))
	}
	_, today, _ := medianWithin(times[0])
	fmt.Printf("apply, %s: %.1f µs each, so at most %.0f a second\n", r.name, today*1e6, 1/today)
	if len(programs) > 1 {
		_, old, _ := medianWithin(times[1])
		fmt.Printf("apply, %s: %.2f of the other version's time, with the same state\n", r.name, today/old)
	}
	return nil
}

func (b *bench) replayLog(ctx context.Context, program, log string) (took time.Duration, hash uint64, _ error) {
	state, err := os.MkdirTemp(b.dir, "state")
	if err != nil {
		return 0, 0, err
	}
	defer os.RemoveAll(state)
	cmd := exec.CommandContext(ctx, program, log, state)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	var report struct {
		Apply time.Duration
		Hash  uint64
	}
	err = cmp.Or(err, json.Unmarshal(out, &report))
	return report.Apply, report.Hash, err
}
