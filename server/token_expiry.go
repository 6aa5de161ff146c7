package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	tokenAlarm = "tokens"
	// tokenInterval is how often the leader looks for tokens that expire soon.
	tokenInterval = 5 * time.Second
)

// watchTokens raises an alarm on the leader while tokens expire soon, until ctx ends.
func (s *Server) watchTokens(ctx context.Context) {
	for timing.Sleep(ctx, tokenInterval) == nil {
		var expiring []access.Token
		if leader, _ := s.node.Leader(); leader == s.node.ServerID() {
			expiring = s.rights.Expiring(time.Now())
		}
		if len(expiring) == 0 {
			s.node.ClearAlarm(tokenAlarm)
			continue
		}
		const maxNamed = 5
		var named []string
		for _, t := range expiring[:min(len(expiring), maxNamed)] {
			named = append(named, fmt.Sprintf("%q at %s", t.Name, t.Ends.UTC().Format(time.DateTime)))
		}
		public := plural.Count(len(expiring), "token") + " will expire soon"
		s.node.PrivateAlarm(tokenAlarm, core.PrivateAlarm{
			Text:   fmt.Sprintf("%s: %s; create a token with the same name, or delete the token if nobody needs it", public, strings.Join(named, ", ")),
			Public: public, Object: core.Cluster, Name: core.PartAccess,
		})
	}
}
