package client

import (
	"context"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
)

// listKeys lists the keys a and b. Only the cluster's last node knows the reverse order.
func (n *fakeNode) listKeys(_ context.Context, r *connect.Request[edriv1.ListKeysRequest]) (*connect.Response[edriv1.ListKeysResponse], error) {
	list := &edriv1.ListKeysResponse{Keys: []*edriv1.KeyEntry{{Key: "a"}, {Key: "b"}}}
	if r.Msg.Reverse && n == n.cluster.nodes[len(n.cluster.nodes)-1] {
		list.Keys[0], list.Keys[1], list.Reverse = list.Keys[1], list.Keys[0], true
	}
	return connect.NewResponse(list), nil
}

func TestAnOlderNodesOrderIsNotTakenForTheReverse(t *testing.T) {
	t.Parallel()
	c, ctx := newFakeCluster(t, 3).client(t, Config{}), testContext(t)
	for range 3 {
		page, err := c.Bucket("b").PageReverse(ctx, "", "", 0, KeyReadOptions{})
		if err != nil || len(page.Keys) != 2 || page.Keys[0].Key != "b" {
			t.Fatalf("got %+v, %v", page, err)
		}
	}
}
