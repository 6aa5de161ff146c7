// These tests deliver events, requests and tunnels to workers and gateways while processes fail.
package delivery_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) {
	harness.Main(m,
		harness.Role{Env: sleeperEnv, Run: runSleeper},
		harness.Role{Env: workerEnv, Run: runWorker},
		harness.Role{Env: mortalEnv, Run: runMortal},
		harness.Role{Env: memberEnv, Run: runMember},
		harness.Role{Env: bridgeEnv, Run: runBridge},
		harness.Role{Env: tunnelsEnv, Run: runTunnelHandlers},
	)
}
