package server

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
)

// serveWorker is the host of one worker in another language. It calls the cluster with the rights of the
// worker's principal.
func (s *Server) serveWorker(ctx context.Context, socket io.ReadWriteCloser, principal string) {
	dialer := &leaderDialer{dial: s.dialMember, self: s.node.ServerID(), leader: s.node.Leader}
	c, err := s.clientOver(principal, dialer.dialMember)
	if err != nil {
		s.logger.Error("a worker cannot be hosted", "error", err)
		_ = socket.Close() // the worker tries another node
		return
	}
	defer dialer.close(func(string) bool { return true }) // the client closes only idle connections
	defer c.Close()
	var watching sync.WaitGroup
	defer watching.Wait()
	served := make(chan struct{})
	defer close(served)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watching.Go(func() { dialer.watch(ctx) })
	watching.Go(func() {
		<-ctx.Done()
		select {
		case <-served:
		case <-time.After(finishWorkers):
			_ = c.Close() // never fails; ends the commits that wait for a leader
		}
	})
	_ = s.host.Serve(ctx, socket, hostClient{c, s}) // it logs why the connection has ended
}

// hostClient is the cluster as this node's host sees it.
type hostClient struct {
	*client.Client
	server *Server
}

// HasLeader implements host.Member.
func (c hostClient) HasLeader() bool {
	id, _ := c.server.node.Leader()
	return id != ""
}

// hostAlarms shows the host's alarms at its node.
type hostAlarms struct{ *consensus.Node }

// WorkflowAlarm implements host.Alarms.
func (a hostAlarms) WorkflowAlarm(subject, workflow, what string) {
	a.PrivateAlarm(subject, core.AlarmAbout(core.Workflows, workflow, what))
}
