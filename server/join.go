package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/outage"
)

// askMembersFor bounds the question to one member's API.
const askMembersFor = 2 * time.Second

// seedsOf returns consensus.Config.Seeds for the API URLs of members.
func seedsOf(urls []string, certs *certificates, logger *slog.Logger) func(context.Context) []string {
	search := &memberSearch{logger: logger}
	return func(ctx context.Context) []string {
		addresses, err := raftAddresses(ctx, urls, certs)
		if ctx.Err() == nil {
			search.note(len(addresses) > 0, err)
		}
		return addresses
	}
}

// memberSearch logs why no member answers. The members may start later than this node, so only a mistake in the settings
// gets a warning at once.
type memberSearch struct {
	logger *slog.Logger

	mu     sync.Mutex
	silent outage.Outage
	last   time.Time // of the last attempt
}

// note takes the outcome of one attempt to find the members.
func (m *memberSearch) note(found bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// A node stops searching when it hears of a leader, so the last search may have ended without a success.
	if found || time.Since(m.last) > outage.StartPatience {
		m.silent.End()
	}
	m.last = time.Now()
	if found || err == nil {
		return
	}
	patience := outage.StartPatience
	if text := err.Error(); strings.Contains(text, "certificate") || strings.Contains(text, "TLS") {
		patience = 0
	}
	first := m.silent.Begin()
	if m.silent.WarningDue(patience, outage.Reminder) {
		m.logger.Warn("no member that join names answers", "error", err)
	} else if first {
		m.logger.Info("no member that join names answers yet", "error", err)
	}
}

// raftAddresses asks the APIs of members where the raft ports of all of them are.
// A person knows the API; nodes meet at the raft port. The error is about the members that did not answer.
func raftAddresses(ctx context.Context, urls []string, certs *certificates) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askMembersFor)
	defer cancel()
	c, err := client.New(client.Config{Servers: urls, TLS: certs.forClients(), AllowOlderNodes: true})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	found, failures := make([][]string, len(urls)), make([]error, len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() {
			status, err := c.StatusOf(ctx, url)
			if err != nil {
				failures[i] = fmt.Errorf("%s: %w", url, err)
				return
			}
			for _, m := range status.Members {
				found[i] = append(found[i], m.RaftAddress)
			}
		})
	}
	asking.Wait()
	var addresses []string
	known := map[string]bool{"": true}
	for _, list := range found {
		for _, address := range list {
			if !known[address] {
				known[address] = true
				addresses = append(addresses, address)
			}
		}
	}
	return addresses, errors.Join(failures...)
}
