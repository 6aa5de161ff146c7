package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/router/connector"
	"github.com/edri-io/edri/server/config"
)

// openConnector makes the connector, which needs the open node and the rights.
func (s *Server) openConnector() {
	s.connector = connector.New(connector.Config{
		Node: s.node, Links: s.machines.Links, Secrets: string(s.cfg.SecretsDir()), Logger: s.logger,
		NodeName: s.cfg.NodeID, Router: s.machines.Router, KindOf: s.machines.Types.Kind, ClientAs: s.clientAs,
		Grants: func(maker string) (consensus.Grants, uint64) {
			return s.rights.GrantsOf(cmp.Or(maker, access.Anonymous))
		},
	})
	close(s.connected)
}

// leadLinks runs the copies. A node may lead before New has made its connector.
func (s *Server) leadLinks(ctx context.Context, _ *consensus.Node) error {
	select {
	case <-s.connected:
		return s.connector.Lead(ctx)
	case <-ctx.Done():
		return nil
	}
}

// defineLink creates a link of the file or replaces its settings, and then waits until ctx ends.
//
// Its maker is local: whoever writes the file can also open the node's socket. A new link begins at
// the node's start, because programs may append before the link is committed.
func (s *Server) defineLink(ctx context.Context, l config.Link) error {
	c, err := s.clientAs(access.Local)
	if err != nil {
		return err
	}
	from := managers.Start{Time: s.opened}
	if l.From == "first" {
		from = managers.Start{First: true}
	}
	_, err = c.EnsureLink(ctx, l.Name, l.Config, from)
	_ = c.Close() // it has no open commits
	if err != nil {
		return fmt.Errorf("define link %s of the node's file: %w", l.Name, err)
	}
	<-ctx.Done()
	return nil
}
