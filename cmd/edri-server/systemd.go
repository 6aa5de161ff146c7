package main

import (
	"context"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/server"
)

// notifyVariable names the socket at which systemd hears from a unit of Type=notify.
const notifyVariable = "NOTIFY_SOCKET"

const (
	// leaderlessStart is how long a node without a leader keeps systemd waiting. The first node of
	// a cluster cannot become ready before a person has started the others.
	leaderlessStart = 10 * time.Second
	// How often the node is looked at: until its start is over, and afterwards.
	startingInterval = 100 * time.Millisecond
	startedInterval  = 2 * time.Second
	// notifyWithin bounds a write to a socket that systemd does not read.
	notifyWithin = time.Second
)

// condition is what systemd needs to know of a node.
type condition struct {
	open      bool  // the data directory is open
	hasLeader bool  // the node knows a leader
	notReady  error // the answer of /readyz
}

// notifySystemd reports the node's start, readiness and stop, if systemd asks for them. The node is
// nil while it opens. The returned function ends the reports.
func (p *program) notifySystemd(ctx context.Context, node *atomic.Pointer[server.Server], logger *slog.Logger) (stop func()) {
	if p.notifySocket == "" {
		return func() {}
	}
	_ = os.Unsetenv(notifyVariable) // workers must not speak for the node; cannot fail on Unix
	look := func() condition {
		s := node.Load()
		if s == nil {
			return condition{}
		}
		leader, _ := s.Node().Leader()
		return condition{open: true, hasLeader: leader != "", notReady: s.Node().Ready()}
	}
	var warn sync.Once
	send := func(message string) error {
		err := sendDatagram(p.notifySocket, message)
		if err != nil {
			warn.Do(func() { logger.Warn("systemd was not notified", "error", err) })
		}
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() { report(ctx, look, send) })
	return func() {
		cancel()
		reporting.Wait()
	}
}

// report sends each change of the node's condition until ctx ends. It repeats a message that was lost.
func report(ctx context.Context, look func() condition, send func(message string) error) {
	started, sent, waitingSince := false, "", time.Now()
	for {
		c := look()
		if !c.open || c.hasLeader {
			waitingSince = time.Now()
		}
		started = started || c.open && c.notReady == nil || time.Since(waitingSince) >= leaderlessStart
		message, interval := "STATUS="+c.status(), startingInterval
		if started {
			message, interval = "READY=1\n"+message, startedInterval
		}
		if message != sent && send(message) == nil {
			sent = message
		}
		select {
		case <-ctx.Done():
			_ = send("STOPPING=1\nSTATUS=stopping") // systemd sees the end of the process anyway
			return
		case <-time.After(interval):
		}
	}
}

// status is the line that systemctl status shows.
func (c condition) status() string {
	switch {
	case !c.open:
		return "opening the data directory"
	case c.notReady != nil:
		return "not ready: " + strings.ReplaceAll(c.notReady.Error(), "\n", " ")
	}
	return "ready"
}

// sendDatagram connects for each message, because systemd makes a new socket when it is upgraded.
func sendDatagram(socket, message string) error {
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetWriteDeadline(time.Now().Add(notifyWithin)); err != nil {
		return err
	}
	_, err = conn.Write([]byte(message))
	return err
}
