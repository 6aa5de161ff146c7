// These tests run the Python and TypeScript SDKs against real nodes.
package sdk_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
