package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
)

const (
	// askMembersFor bounds the question to one member's API.
	askMembersFor = 2 * time.Second
	// warnEvery is how often the log gets the reason why no member answers.
	warnEvery = 10 * time.Second
)

// seedsOf returns consensus.Config.Seeds for the API URLs of members.
func seedsOf(urls []string, certs *certificates, logger *slog.Logger) func(context.Context) []string {
	var warned atomic.Int64
	return func(ctx context.Context) []string {
		addresses, err := raftAddresses(ctx, urls, certs)
		if now := time.Now().UnixNano(); len(addresses) == 0 && err != nil && ctx.Err() == nil && now-warned.Load() > int64(warnEvery) {
			warned.Store(now)
			logger.Warn("no member that join names answers", "error", err)
		}
		return addresses
	}
}

// raftAddresses asks the APIs of members where the raft ports of all of them are.
// A person knows the API; nodes meet at the raft port. The error is about the members that did not answer.
func raftAddresses(ctx context.Context, urls []string, certs *certificates) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askMembersFor)
	defer cancel()
	c, err := client.New(client.Config{Servers: urls, TLS: certs.forClients()})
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

// bootstrapDelay returns consensus.Config.BootstrapDelay. A leader calls a silent member at least every two seconds. A
// node that no other machine can reach starts at once, because development and tests create such nodes often.
func (c *Config) bootstrapDelay() time.Duration {
	host, _, _ := net.SplitHostPort(c.raftAddress())
	if host == "localhost" || net.ParseIP(host).IsLoopback() {
		return 0
	}
	return 3 * time.Second
}
