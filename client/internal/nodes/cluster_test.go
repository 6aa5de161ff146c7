package nodes

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"github.com/edri-io/edri/client/internal/rpcerr"
)

// Otherwise a read or a watch that begins after Close could still reach a node.
func TestAClosedClientGivesACallAnEndedContext(t *testing.T) {
	var c Cluster
	c.Init(Config{HTTPClient: &http.Client{}})
	c.Close()
	for range 100 {
		ctx, end := c.Until(t.Context())
		cause := context.Cause(ctx)
		end()
		if !errors.Is(cause, rpcerr.ErrClosed) {
			t.Fatalf("got the cause %v, want %v", cause, rpcerr.ErrClosed)
		}
	}
}
