package tunnels

import (
	"testing"
	"time"

	"github.com/edri-io/edri/internal/frames"
)

func TestARepeatedCommitLosesNoReplyAndItsNameExpires(t *testing.T) {
	t.Parallel()
	withKeptPair(t, func(p *pair) {
		names := func() (count int) {
			v := p.leading().View()
			defer v.Close()
			it := v.Scan(machineName, []byte{kindCommit}, []byte{kindCommit + 1}, false)
			defer it.Close()
			for it.Next() {
				count++
			}
			return count
		}
		p.ok(p.handler.CommitOnce("hello", frames.All, nil))
		p.says("a")
		p.retry()
		p.ok(p.handler.CommitOnce("hello", frames.All, nil))
		p.says("b")
		p.hears("a -1 b")
		if got := names(); got != 1 {
			p.Errorf("got %d names, want 1", got)
		}
		p.ahead.Add(int64(maxAge))
		time.Sleep(2 * time.Second)
		if got := names(); got != 0 {
			p.Errorf("%d names outlast the tunnel", got)
		}
	})
}
