package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/workflows"
)

// lostAckWait is short, because a delivery that a lost follower has fetched waits for the end of its lease.
const lostAckWait = 2 * time.Second

// probes are the clients of one round of lost. Each has connections of its own, and ends with ctx.
type probes struct {
	*bench
	ctx     context.Context
	servers []string
	all     []probe
	running sync.WaitGroup
}

func (p *probes) add(name string, do func(context.Context) error) {
	p.all = append(p.all, probe{name, do})
}

func (p *probes) client() *client.Client {
	c, err := client.New(client.Config{Servers: p.servers})
	if err != nil {
		panic(err) // the URLs are the cluster's
	}
	p.running.Go(func() {
		<-p.ctx.Done()
		_ = c.Close() // it never fails
	})
	return c
}

// newName returns a name for a type, a stream, a key, a subscription or a workflow of this round.
func newName() string { return "lost-" + strings.ToLower(rand.Text()[:10]) }

// write returns an operation that appends an event and puts a key, all with the same name.
func (p *probes) write(name string) func(context.Context) error {
	c := p.client()
	return func(ctx context.Context) error {
		_, err := c.Commit(ctx, client.AppendOp(name, event.ExpectAny, event.Event{Source: "/bench", Type: name}),
			client.PutKeyOp("default", name, []byte("1"), client.PutOptions{}))
		return err
	}
}

// receives adds a probe that begins something, and ends when the returned channel gets a token.
func (p *probes) receives(name string, begin func(context.Context) error) chan<- struct{} {
	arrived := make(chan struct{}, 16) // for repeated deliveries
	p.add(name, func(ctx context.Context) error {
		for len(arrived) > 0 {
			<-arrived
		}
		if err := begin(ctx); err != nil {
			return err
		}
		select {
		case <-arrived:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	return arrived
}

// runs returns an operation that starts a run of one step, and waits for its end.
func (p *probes) runs(workflow string) func(context.Context) error {
	c := p.client()
	return func(ctx context.Context) error {
		run, err := startSoon(ctx, c, workflows.Start{Type: workflow, Input: []byte("1")})
		if err == nil {
			_, err = c.WaitRun(ctx, run)
		}
		return err
	}
}

func (p *probes) open(others []language) error {
	p.add(goWrite, p.write(newName()))
	errs := []error{p.openReads(), p.openHandlers(), p.openWorker(), p.openGateway()}
	for _, lang := range others {
		errs = append(errs, p.openLanguage(lang))
	}
	return errors.Join(errs...)
}

func (p *probes) openReads() error {
	key, stream, watched, bucket := newName(), newName(), newName(), p.client().Bucket("default")
	at, err := p.client().Bucket("default").Put(p.ctx, key, nil, client.PutOptions{})
	p.add("Go, read", func(ctx context.Context) error {
		_, err := bucket.Get(ctx, key, client.KeyReadOptions{})
		return err
	})
	events, tail := p.receives("Go, tail", p.write(stream)), p.client().OpenTail(p.ctx, client.Query{Stream: stream})
	p.running.Go(func() {
		for tail.Next() {
			events <- struct{}{}
		}
	})
	changes := p.receives("Go, watch", p.write(watched))
	watch := p.client().Bucket("default").Watch(p.ctx, client.WatchOptions{Key: watched, From: at})
	p.running.Go(func() {
		for watch.Next() {
			for range watch.Changes() {
				changes <- struct{}{}
			}
		}
	})
	return err
}

// openHandlers adds a member, a request and a tunnel.
func (p *probes) openHandlers() error {
	notice, request, echoes := newName(), newName(), schema.Tunnel[[]byte, []byte](newName())
	handled := p.receives("Go, member", p.write(notice))
	err := p.manage(func(m *managers.Manager) {
		managers.Handle(m, notice, func(context.Context, struct{}) (e managers.Effects, err error) {
			handled <- struct{}{}
			return e, nil
		})
	})
	err = errors.Join(err, p.manage(func(m *managers.Manager) {
		managers.HandleTunnel(m, echoes, echo)
		managers.Handle(m, request, func(context.Context, struct{}) (e managers.Effects, err error) {
			e.Respond("yes")
			return e, nil
		})
	}))
	if err != nil {
		return err
	}
	caller := p.client()
	p.add("Go, request", func(ctx context.Context) error {
		_, err := caller.Call(ctx, request, event.Event{Source: "/bench", Type: request}, client.CallOptions{})
		return err
	})
	tunnel, err := client.OpenTunnel(p.ctx, p.client(), echoes, nil)
	p.add("Go, tunnel", func(context.Context) error {
		err := tunnel.Send([]byte("?"))
		if err == nil {
			_, err = tunnel.Next()
		}
		return err
	})
	return err
}

// manage runs a manager, and waits for its subscription.
func (p *probes) manage(declare func(*managers.Manager)) error {
	m, err := managers.New(newName(), managers.Config{})
	if err != nil {
		return err
	}
	declare(m)
	c := p.client()
	p.running.Go(func() { _ = m.Run(p.ctx, c) }) // its probes fail if it does
	return until(p.ctx, func() (bool, error) {
		_, err := c.Subscription(p.ctx, m.Name(), client.Linearizable)
		return err == nil, nil
	})
}

func (p *probes) openWorker() error {
	name, c := newName(), p.client()
	r, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, workflows.Define(name, 1, addInGo.Do))
	if err != nil {
		return err
	}
	p.running.Go(func() { _ = r.Run(p.ctx, c) }) // its probe fails if it does
	p.add("Go, worker", p.runs(name))
	return nil
}

func (p *probes) openGateway() error {
	site := filepath.Join(p.dir, newName())
	addresses, err := cluster.FreeAddresses(1)
	err = errors.Join(err, os.Mkdir(site, 0o700),
		os.WriteFile(filepath.Join(site, "site.yaml"), []byte("routes: {POST /seen: {notify: lost.seen}}"), 0o600))
	if err != nil {
		return err
	}
	if _, _, err := p.start(language{command: []string{p.cluster.Edri()}}, "gateway", "run", site, "--listen", addresses[0]); err != nil {
		return err
	}
	post := func(context.Context) error {
		response, err := http.Post("http://"+addresses[0]+"/seen", "application/json", strings.NewReader("{}"))
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode >= http.StatusMultipleChoices {
			return fmt.Errorf("the gateway answers %s", response.Status)
		}
		return nil
	}
	p.add("gateway, POST", post)
	return until(p.ctx, func() (bool, error) { return post(p.ctx) == nil, nil })
}

// openLanguage starts a program in the role "lost NAME". For the line "write" or "read" on its input it makes that
// call. It follows the stream NAME-tail, consumes the type NAME-consume, handles the type NAME-handler, and
// works for the workflow NAME. It prints each of these words when the call has returned or the event has come.
func (p *probes) openLanguage(lang language) error {
	name, arrived := newName(), map[string]chan<- struct{}{}
	for _, word := range []string{"consume", "handler"} {
		s := event.Subscription{Name: name + "-" + word, Filter: event.Filter{Exact: map[string]string{"type": name + "-" + word}}}
		s.AckWait = lostAckWait
		if _, err := p.client().CreateSubscription(p.ctx, s, managers.Start{}); err != nil {
			return err
		}
	}
	in, out, err := p.start(lang, "lost", name)
	if err != nil {
		return err
	}
	for _, word := range []string{"write", "read"} {
		arrived[word] = p.receives(lang.name+", "+word, func(context.Context) error {
			_, err := fmt.Fprintln(in, word)
			return err
		})
	}
	for _, word := range []string{"tail", "consume", "handler"} {
		arrived[word] = p.receives(lang.name+", "+word, p.write(name+"-"+word))
	}
	p.add(lang.name+", worker", p.runs(name))
	p.running.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			wakeup.Send(arrived[lines.Text()])
		}
	})
	return nil
}

// start runs a program until the round ends.
func (p *probes) start(lang language, args ...string) (in io.Writer, out io.Reader, err error) {
	cmd := exec.CommandContext(p.ctx, lang.command[0], append(lang.command[1:len(lang.command):len(lang.command)], args...)...)
	cmd.Env = append(os.Environ(), lang.environment(p.servers)...)
	if in, err = cmd.StdinPipe(); err != nil {
		return nil, nil, err
	}
	if out, err = cmd.StdoutPipe(); err != nil {
		return nil, nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}
	p.running.Go(func() { _ = cmd.Wait() }) // it is killed
	return in, out, nil
}
