package tunnels

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
)

func TestANewLeaderKnowsTheLastCredentialOfAnAbsentCaller(t *testing.T) {
	t.Parallel()
	for revoked, ends := range map[string]bool{"old": false, "new": true} {
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			for _, credential := range []string{"old", "new"} {
				p.from.credential.Store(credential)
				p.from.moveTo(2)
				time.Sleep(time.Second)
			}
			last := p.row(p.id).sides[caller]
			late := recordOp{credential: "old", joins: []callerJoin{
				{id: p.id, attachment: last.attachment, serial: last.serial - 1},
				{id: p.id, attachment: last.attachment - 1, serial: last.serial},
				{id: p.id + 1000},
			}}
			p.ok(p.Propose(p.ctx, ops.RecordTunnelCallers, late.encode()))
			p.from.vanish()
			p.depose()
			p.revokedCredential.Store(revoked)
			p.elect(1)
			time.Sleep(time.Second)
			if row := p.row(p.id); strings.Contains(row.message, "caller has lost its rights") != ends {
				p.Errorf("without the %s credential, the tunnel is %+v", revoked, row)
			}
		})
	}
}
