// These tests run the programs and tests of released versions, and upgrade their clusters.
package compat_test

import (
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
