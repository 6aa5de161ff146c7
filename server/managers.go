package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
)

// managersWait is how long a manager waits before it is run again after an error.
const managersWait = 5 * time.Second

// Client returns a client of this node's API, for managers and others in its process. If another
// node is the leader, the client connects to it. Close it before the server ends.
func (s *Server) Client() (*client.Client, error) {
	hostname, port, err := net.SplitHostPort(s.cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("find the API's port: %w", err)
	}
	if ip := net.ParseIP(hostname); ip == nil || ip.IsUnspecified() {
		hostname = "localhost"
	}
	url := "http://" + net.JoinHostPort(hostname, port)
	anyone, _ := s.machines.Access.Of(access.Anonymous)
	switch {
	case s.cfg.Scheme() == "https":
		url = s.cfg.APIURL() // the certificate may hold no other name
	case s.certs == nil && s.socket != nil && !anyone.Everything():
		url = "unix:" + s.socket.Addr().String() // it has no other credential
	}
	return client.New(client.Config{Servers: []string{url}, TLS: s.certs.forClients(), Logger: s.logger, AllowOlderNodes: true})
}

// killedWithin is how long the end of processes that were killed is waited for.
const killedWithin = 200 * time.Millisecond

// runningManagers are those that run beside the node.
type runningManagers struct {
	stop    context.CancelFunc
	list    []*managers.Manager
	client  *client.Client
	running sync.WaitGroup
}

// startManagers runs the managers of the options and the workers of the configuration
// until they are stopped.
func (s *Server) startManagers() (*runningManagers, error) {
	list := slices.Clone(s.managers)
	for _, w := range s.cfg.Workers {
		m, err := w.Manager(s.cfg.NodeID+"/"+w.Name, s.logger)
		if err != nil {
			return nil, err
		}
		list = append(list, m)
	}
	ctx, cancel := context.WithCancel(context.Background()) // ended by stop
	r := &runningManagers{stop: cancel, list: list}
	r.running.Go(func() { s.targets.Run(ctx) })
	for _, l := range s.cfg.Links {
		// The connector clears the alarms whose subjects begin with "link ".
		r.running.Go(func() { s.runAgain(ctx, "the file's link "+l.Name, func() error { return s.defineLink(ctx, l) }) })
	}
	r.running.Go(func() { s.runAgain(ctx, "requests of links", func() error { return s.connector.Run(ctx) }) })
	if len(list) == 0 && len(s.services) == 0 {
		return r, nil
	}
	var err error
	if r.client, err = s.Client(); err != nil {
		cancel()
		return nil, err
	}
	for _, m := range s.managers {
		r.running.Go(func() { s.runAgain(ctx, "manager "+m.Name(), func() error { return m.Run(ctx, r.client) }) })
	}
	for i, m := range list[len(s.managers):] {
		c := &workerCluster{Client: r.client, start: s.cfg.Workers[i].Start}
		r.running.Go(func() { s.runAgain(ctx, "manager "+m.Name(), func() error { return c.run(ctx, m) }) })
	}
	for _, service := range s.services {
		ctx := s.clients.serviceContext(ctx)
		r.running.Go(func() { s.runAgain(ctx, service.Name, func() error { return service.Run(ctx, r.client) }) })
	}
	return r, nil
}

// runAgain runs a manager or a service again and again: its fault may be mended while the node
// lives, and is no reason for the node to end. While it does not run there is an
// alarm, which is logged once and not with every try.
func (s *Server) runAgain(ctx context.Context, subject string, run func() error) {
	for {
		// It runs once it has for as long as it is waited after a try.
		runs := time.AfterFunc(managersWait, func() { s.node.ClearAlarm(subject) })
		err := run()
		runs.Stop()
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, managers.ErrSuperseded):
			s.node.ClearAlarm(subject)
			s.logger.Warn("a newer version of the manager runs elsewhere; this one ends", "error", err)
			return
		case errors.Is(err, managers.ErrDeleted):
			s.node.ClearAlarm(subject)
			s.logger.Error("a manager's subscription was deleted; the manager ends", "error", err)
			return
		}
		s.node.PrivateAlarm(subject, core.PrivateAlarm{
			Text: fmt.Sprintf("%v; retrying every %v", err, managersWait), Public: subject + ": it does not run; the node's log says why",
			Object: core.Cluster, Name: core.PartMetrics, // for those who operate the node
		})
		s.logger.Debug("service ended", "service", subject, "error", err, "again_in", managersWait)
		if timing.Sleep(ctx, managersWait) != nil {
			return
		}
	}
}

// end tells the managers to end and waits for them, so long. Then their processes are
// killed, with all that these have started: nobody is left to do so later.
func (r *runningManagers) end(patience time.Duration) error {
	r.stop()
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.running.Wait()
	}()
	var err error
	select {
	case <-done:
	case <-time.After(patience):
		err = errors.New("managers did not end in time; each unfinished delivery counts as a failed attempt")
		for _, m := range r.list {
			m.Kill()
		}
	}
	if r.client != nil {
		err = errors.Join(err, r.client.Close())
	}
	select {
	case <-done:
	case <-time.After(killedWithin):
	}
	return err
}
