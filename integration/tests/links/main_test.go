// These tests copy events between clusters.
package links_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
