package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/bench/internal/scale"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/timing"
)

// scaleBench runs the clients of the part scale.
type scaleBench struct {
	bench
	programs     map[string]language // by interface
	commandStart time.Duration       // processor time of a command without work
}

func (b *bench) newScaleBench(ctx context.Context) (*scaleBench, error) {
	others, err := otherLanguages(ctx)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	s := &scaleBench{bench: *b, programs: map[string]language{}}
	s.nodes = 1
	for _, lang := range append(others, language{name: "Go", command: []string{self, "Go"}}, language{name: "HTTP", command: []string{self, "HTTP"}}) {
		// By default, Node.js lets garbage grow as large as the data.
		lang.env = append(lang.env, "NODE_OPTIONS=--max-semi-space-size=4")
		s.programs[lang.name] = lang
	}
	for range 5 {
		var idle scaleCost
		if err := runMeasured(ctx, []string{b.cluster.Edri(), "--version"}, nil, new(scale.Lines), &idle); err != nil {
			return nil, err
		}
		s.commandStart = min(cmp.Or(s.commandStart, idle.client), idle.client)
	}
	return s, nil
}

// costOf measures a row. The node's memory counts from its size before the row.
func (s *scaleBench) costOf(ctx context.Context, r *scaleRow, job scale.Job, node *cluster.Node) (cost scaleCost, err error) {
	if r.Prepare != nil {
		if err := r.Prepare(job, ctx); err != nil {
			return cost, err
		}
	}
	before := awaitQuiet(ctx, node.Pid())
	held, _ := anonymous(node.Pid()) // the client notices a node that is gone
	most, err := mostMemory(ctx, node.Pid(), func() (err error) {
		cost, err = s.runClient(ctx, r, job)
		if err == nil && r.Await != nil {
			err = r.Await(job, ctx)
		}
		return err
	})
	cost.node, cost.nodeBytes = threadsTime(node.Pid())-before, max(most-held, 0)
	if r.via == "command" && !r.repeats() {
		cost.client = max(cost.client-s.commandStart, 0)
	}
	return cost, err
}

// runClient does a row's work, and checks that the client has handled all items.
func (s *scaleBench) runClient(ctx context.Context, r *scaleRow, job scale.Job) (cost scaleCost, err error) {
	variables := map[string]string{"name": job.Name, "n": strconv.Itoa(job.N), "file": job.File, "blob": job.BlobID(), "other": job.Other}
	expand := func(text string) string { return os.Expand(text, func(name string) string { return variables[name] }) }
	isWrong := func(handled int) bool { return handled < job.N || r.Exact && handled > job.N }
	if r.via == "console" {
		page, err := job.Page(ctx, expand(r.Page))
		if err == nil && (!bytes.Contains(page, []byte(job.Name)) || !bytes.Contains(page, []byte(r.Shows))) {
			err = fmt.Errorf("the page does not show %s %s", job.Name, r.Shows)
		}
		return cost, err
	}
	var out scale.Lines
	if lang, ok := s.programs[r.via]; ok {
		words := append(lang.command[:2:2], "scale", filepath.Dir(r.title), job.Name, variables["n"], job.File)
		err := runMeasured(ctx, words, lang.environment([]string{job.URL}), &out, &cost)
		handled := 0
		_, _ = fmt.Sscan(out.Head.String(), &handled, &cost.client) // otherwise nothing counts as handled
		if err == nil && isWrong(handled) {
			err = fmt.Errorf("the client has printed %q", out.Head.String())
		}
		return cost, err
	}
	command := csv.NewReader(strings.NewReader(r.Command))
	command.Comma, command.LazyQuotes = ' ', true
	arguments, err := command.Read()
	if err != nil {
		return cost, err
	}
	for i := 0; i == 0 || r.repeats() && i < job.N; i++ {
		variables["i"] = strconv.Itoa(i)
		words := []string{s.cluster.Edri()}
		for _, word := range arguments {
			words = append(words, expand(word))
		}
		if err := runMeasured(ctx, words, []string{"EDRI_URL=" + job.URL}, &out, &cost); err != nil {
			return cost, err
		}
	}
	if r.Says == "" && r.Await == nil && isWrong(out.Count) || !strings.Contains(out.Head.String(), expand(r.Says)) {
		err = fmt.Errorf("the command has printed %d lines: %s", out.Count, out.Head.String())
	}
	return cost, err
}

// runMeasured runs a program, and adds it to the client's cost.
func runMeasured(ctx context.Context, words, env []string, out *scale.Lines, cost *scaleCost) error {
	var complaints scale.Lines
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), out, &complaints
	if err := cmd.Start(); err != nil {
		return err
	}
	most, err := mostMemory(ctx, cmd.Process.Pid, cmd.Wait)
	if err != nil {
		return fmt.Errorf("run %s: %w\n%s", cmd, err, complaints.Head.String())
	}
	cost.client += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	cost.clientBytes = max(cost.clientBytes, most)
	return nil
}

// threadsTime is processorTime without its steps of 10 ms. It is 0 if the system does not tell.
func threadsTime(pid int) (sum time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid)) // the pattern is valid
	for _, path := range threads {
		var running time.Duration
		text, _ := os.ReadFile(path) // a thread that has ended counts as 0
		_, _ = fmt.Sscan(string(text), &running)
		sum += running
	}
	return sum
}

// awaitQuiet waits up to 5 s until a process has finished its background work, and returns its processor time.
func awaitQuiet(ctx context.Context, pid int) time.Duration {
	const pause = 50 * time.Millisecond
	used := threadsTime(pid)
	for i := 0; i < 100 && timing.Sleep(ctx, pause) == nil; i++ {
		before := used
		used = threadsTime(pid)
		if used-before < pause/10 {
			break
		}
	}
	return used
}

// runAsClient is this program as a client in Go or plain HTTP, with the arguments INTERFACE scale CASE NAME N FILE.
func runAsClient(ctx context.Context, args []string) error {
	var call scale.Call
	for _, f := range scale.Features {
		for _, c := range f.Cases {
			if f.Name+"/"+c.Name == args[2] {
				call = map[string]scale.Call{"Go": c.Go, "HTTP": c.HTTP}[args[0]]
			}
		}
	}
	n, err := strconv.Atoi(args[4])
	if err != nil || call == nil {
		return fmt.Errorf("%q is no case", args)
	}
	cfg := client.FromEnv()
	c, err := client.New(cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	before := threadsTime(os.Getpid())
	n, err = call(scale.Job{Client: c, URL: cfg.Servers[0], Name: args[3], N: n, File: args[5]}, ctx)
	fmt.Println(n, int64(threadsTime(os.Getpid())-before))
	return err
}
