// These tests kill, pause, damage, replace and restore nodes, and check that no acknowledged write is lost.
package nodes_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
