package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
)

// QueryExactRun is like QueryRun, but asks the run with the given number, even if another run has taken over from it.
func (c *Client) QueryExactRun(ctx context.Context, run RunID, name string, input []byte) ([]byte, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, workflowsQuery, &edriv1.QueryRunRequest{Id: run.ID, Number: run.Number, Name: name, Input: string(input)})
	if err != nil {
		return nil, nodes.Unavailable(ctx, err)
	}
	return answerOf(m.Result, m.Error)
}
