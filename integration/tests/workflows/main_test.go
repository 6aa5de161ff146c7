// These tests run workflows and queues while workers and nodes fail.
package workflows_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m, harness.Role{Env: flowEnv, Run: runFlows}) }
