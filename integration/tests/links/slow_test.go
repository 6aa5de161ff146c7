package links_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
)

// slowInterface lets a host send 48 kbit/s, and lose 3% of the packets that it gets.
const slowInterface = `ip link set eth0 gso_max_segs 1 &&
	tc qdisc add dev eth0 root tbf rate 48kbit burst 1600 latency 2s &&
	nft "add table ip line; add chain ip line in { type filter hook input priority 0; };
		add rule ip line in iifname eth0 numgen random mod 100 < 3 counter drop"`

// The kernel's own TCP repairs the losses here. The tests of package connector only model them.
func TestALargeEventCrosses48KilobitsWithLosses(t *testing.T) {
	if !harness.Soak() {
		t.Skip("takes three minutes: run make soak, or set EDRI_SOAK=1")
	}
	for _, tool := range []string{"tc", "nft"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s: apt-get install iproute2 nftables", tool)
		}
	}
	t.Parallel()
	noise := make([]byte, 700_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // never fails
	const large = `{"specversion":"1.0","id":"1","source":"/test","type":"large","edristream":"large","data_base64":%q}`
	for _, way := range []struct{ flag, from, to string }{{"send", "n2", "n1"}, {"receive", "n1", "n2"}} {
		t.Run(way.flag, func(t *testing.T) {
			t.Parallel()
			s := harness.NewMachines(t, "")
			s.Limit = 10 * time.Minute
			s.Write(t, "large.ndjson", fmt.Sprintf(large, base64.StdEncoding.EncodeToString(noise)))
			const start = slowInterface + " && serve edri-server run --node-id n1 --data-dir data --insecure" +
				" --listen 0.0.0.0:7420 --advertise http://127.0.0.1:7420 --raft-listen 127.0.0.1:7421 --peers n1=127.0.0.1:7421" +
				" && edri events append --type ready --stream ready --timeout 1m"
			s.RunOnMachines(t, []string{
				harness.OnHost("n1", start),
				harness.OnHost("n2", start),
				harness.OnHost("n2", "edri links create hq --to http://10.0.0.1:7420 --as edge --timeout 1m --"+way.flag+" large"),
				harness.OnHost(way.from, "edri events import ../../../large.ndjson"),
				harness.OnHost(way.to, "until (($(edri events query --stream large -o jsonl | wc -c) > 700000)); do sleep 5; done"),
				harness.OnHost(way.to, "nft list ruleset | grep 'packets [1-9]'"),
				"((SECONDS > 700000 * 8 / 48000))", // the line was slow
			})
		})
	}
}
