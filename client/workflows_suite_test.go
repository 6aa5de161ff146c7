package client_test

import (
	"testing"

	"github.com/edri-io/edri/client/clienttest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// A node gives the answers of the cluster in which workflows are tested.
func TestANodeAnswersAsTheTestCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	workflowstest.Run(t, func(t *testing.T) workflowstest.Harness {
		_, c := emptyNode(t)
		return clienttest.Runs(c)
	})
}
