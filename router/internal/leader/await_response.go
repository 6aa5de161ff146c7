package leader

import (
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/views"
)

// Viewer provides a read-only view of a node's current state.
type Viewer interface{ View() *core.View }

// Await waits until a request is answered or expires, and returns it. If ctx ends first, it returns the open request.
// It returns an *event.Error not_found if there is no such request.
func (r *Leader) Await(ctx context.Context, node Viewer, p event.Position) (views.Request, error) {
	for {
		changed, stop := r.waiting.Watch(p)
		q, err := requestAt(node, p)
		if err != nil || q.State != views.RequestOpen {
			stop()
			return q, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			stop()
			return q, nil
		}
	}
}

func requestAt(node Viewer, p event.Position) (views.Request, error) {
	v := node.View()
	defer v.Close()
	q, found, err := views.RequestOf(v, p)
	if err == nil && !found {
		err = views.NoRequest(p)
	}
	return q, err
}
