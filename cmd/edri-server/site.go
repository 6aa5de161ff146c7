package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/server"
	"github.com/edri-io/edri/server/config"
)

// services are those that run beside the node: the gateway, if there is a site. node is set before they run.
func (p *program) services(cfg config.Config, node *atomic.Pointer[server.Server], logger *slog.Logger) []server.Service {
	g := cfg.Gateway
	if g.Site == "" {
		return nil
	}
	return []server.Service{{Name: "gateway", Run: func(ctx context.Context, c *client.Client) error {
		return gateway.Service{
			Dir: g.Site, Listen: g.Listen, Cert: g.Cert, Key: g.Key, MaxConnections: g.MaxConnections, MaxConnectionsPerAddress: g.MaxConnectionsPerAddress,
			Options: gateway.Options{
				Logger: logger, Rate: g.Rate, TrustedProxies: g.TrustedProxies, Develop: g.Develop,
				Spool: cmp.Or(g.Spool, filepath.Join(cfg.DataDir, "spool")), SpoolQuota: g.SpoolQuota,
				Alarms:       node.Load().Node(),
				Secrets:      cmp.Or(cfg.Secrets, filepath.Join(cfg.DataDir, "secrets")),
				SpoolReserve: 2 * int64(cfg.DiskReserve), // uploads must stop well before the node does
			},
			Ready: func(_ *gateway.Handler, url string) error {
				logger.Info("site is served", "site", g.Site, "url", url)
				if !g.Develop {
					return nil
				}
				_, err := fmt.Fprintf(p.stdout, "The site %s is at %s\n", g.Site, url)
				return err
			},
		}.Serve(ctx, c)
	}}}
}
