package workflowstest_test

import (
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	workflowstest.Run(t, func(*testing.T) workflowstest.Harness { return workflowstest.NewCluster().Harness() })
}
