// These tests type the commands of the README and the manual.
package manual_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
