package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// addedDelay is added to each round trip between a worker and its host.
const addedDelay = 2 * time.Millisecond

var addInGo = workflows.NewStep("add", func(_ context.Context, n int) (int, error) { return n + 1, nil })

// stepsInGo makes its steps one after the other. The other languages have the same workflow.
var stepsInGo = workflows.Define("bench-steps", 1, func(ctx workflows.Context, count int) (n int, err error) {
	for i := 0; i < count && err == nil; i++ {
		n, err = addInGo.Do(ctx, n)
	}
	return n, err
})

// runSteps starts a run of some steps, and waits for its result.
func (l *languageBench) runSteps(ctx context.Context, waiter *client.RunWaiter, count int) (client.RunID, error) {
	return l.runStepsOf(ctx, waiter, stepsInGo.Name(), count)
}

func (l *languageBench) runStepsOf(ctx context.Context, waiter *client.RunWaiter, workflow string, count int) (client.RunID, error) {
	input := strconv.Itoa(count)
	run, _, err := l.client.StartRun(ctx, workflows.Start{Type: workflow, Input: []byte(input)})
	if err != nil {
		return run, err
	}
	o, err := waiter.Wait(ctx, run)
	if err == nil && string(o.Result) != input {
		err = fmt.Errorf("run of %d steps is %s: %s, %v", count, o.Status, o.Result, o.Err)
	}
	return run, err
}

// runRate waits for a worker, warms it up, and returns its runs of three steps a second.
func (l *languageBench) runRate(ctx context.Context, inFlight int) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*l.duration+time.Minute)
	defer cancel()
	waiter := l.client.RunWaiter()
	three := func(int) error {
		_, err := l.runSteps(ctx, waiter, 3)
		return err
	}
	if err := three(0); err != nil {
		return 0, err
	}
	if _, err := closedLoop(inFlight, l.duration/10, three); err != nil {
		return 0, err
	}
	return closedLoop(inFlight, l.duration, three)
}

// heldRuns tells the memory of a follower that is the host of runs which wait for a signal.
func (l *languageBench) heldRuns(ctx context.Context) error {
	leader, err := l.cluster.Leader(ctx)
	if err != nil {
		return err
	}
	host := append(l.cluster.Followers(leader), leader)[0]
	before, err := anonymous(host.Pid())
	if err != nil {
		return err
	}
	return l.withWorker(ctx, l.all[1], []string{host.URL()}, func() error {
		if err := l.hold(ctx); err != nil {
			return fmt.Errorf("hold runs: %w", err)
		}
		after, err := anonymous(host.Pid())
		fmt.Printf("a node hosts %d held runs: anonymous memory %s, before %s\n", l.held, mebibytes(after), mebibytes(before))
		return err
	})
}

// hold starts runs, and waits until the worker holds all of them.
func (l *languageBench) hold(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	id := func(i int64) string { return fmt.Sprint("held-", i) }
	err := eachOf(l.held, func(i int64) error {
		_, err := startSoon(ctx, l.client, workflows.Start{ID: id(i), Type: "bench-held"})
		return err
	})
	if err != nil {
		return err
	}
	return eachOf(l.held, func(i int64) error {
		return until(ctx, func() (bool, error) {
			r, err := l.client.Run(ctx, client.RunID{ID: id(i)}, client.Linearizable)
			return r.Advance > 0 && r.Worker != "", err
		})
	})
}

// replays tells how much longer the replay of a long run takes if the host is far away. A query of
// an ended run is a replay.
func (l *languageBench) replays(ctx context.Context) error {
	var run client.RunID
	err := l.withWorker(ctx, l.all[0], nil, func() (err error) {
		run, err = l.runSteps(ctx, l.client.RunWaiter(), l.replayed)
		return err
	})
	if err != nil {
		return err
	}
	for _, lang := range l.all[1:] {
		var took [2][]float64
		for range l.rounds {
			for i, added := range []time.Duration{0, addedDelay} {
				seconds, err := l.replayOnce(ctx, lang, run, added)
				if err != nil {
					return fmt.Errorf("replay in %s: %w", lang.name, err)
				}
				took[i] = append(took[i], seconds)
			}
		}
		near, far := middle(took[0]), middle(took[1])
		fmt.Printf("replay of %d steps, %s: %.2f s; with %v on each round trip %.2f s, %.2f times as long; medians of %d rounds\n",
			l.replayed, lang.name, near, addedDelay, far, far/near, l.rounds)
	}
	return nil
}

func (l *languageBench) replayOnce(ctx context.Context, lang language, run client.RunID, added time.Duration) (seconds float64, err error) {
	address, closeLine, err := slowLine(l.cluster.Nodes()[0].API, added/2)
	if err != nil {
		return 0, err
	}
	defer closeLine()
	err = l.withWorker(ctx, lang, []string{"http://" + address}, func() error {
		if _, err := l.runSteps(ctx, l.client.RunWaiter(), 1); err != nil { // until the worker is there
			return err
		}
		began := time.Now()
		n, err := l.client.QueryRun(ctx, run, "n", nil)
		seconds = time.Since(began).Seconds()
		if err == nil && string(n) != strconv.Itoa(l.replayed) {
			err = fmt.Errorf("the replay came to step %s", n)
		}
		return err
	})
	return seconds, err
}

// slowLine listens for connections, and passes their bytes to and from a target after a delay. end
// waits for the connections, which their clients must have closed.
func slowLine(target string, delay time.Duration) (address string, end func(), err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	var tasks sync.WaitGroup
	tasks.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", target)
			if err != nil {
				_ = near.Close() // the worker reports it
				continue
			}
			tasks.Go(func() { copyLate(far, near, delay) })
			tasks.Go(func() { copyLate(near, far, delay) })
		}
	})
	return listener.Addr().String(), func() { _ = listener.Close(); tasks.Wait() }, nil
}

// copyLate copies until from ends, and then closes to. Reading does not wait for the delay.
func copyLate(to io.WriteCloser, from io.Reader, delay time.Duration) {
	type chunk struct {
		due  time.Time
		data []byte
	}
	line := make(chan chunk, 1<<14)
	go func() {
		defer close(line)
		for b := make([]byte, 64<<10); ; {
			n, err := from.Read(b)
			if err != nil {
				return
			}
			line <- chunk{time.Now().Add(delay), slices.Clone(b[:n])}
		}
	}()
	defer to.Close()
	for c := range line {
		time.Sleep(time.Until(c.due))
		_, _ = to.Write(c.data) // the other direction notices the end
	}
}
