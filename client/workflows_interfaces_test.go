package client_test

import (
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// The client does not import package workflows, but must implement its interfaces.
var (
	_ workflows.Cluster        = (*client.Client)(nil)
	_ workflows.Client         = (*client.Client)(nil)
	_ workflows.OutputAppender = (*client.Client)(nil)
)
