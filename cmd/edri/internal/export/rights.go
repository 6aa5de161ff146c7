package export

import (
	"context"
	"fmt"

	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
)

// checkRights refuses to go on with other rights, since a node leaves hidden events out without a word.
func (r *run) checkRights(ctx context.Context) error {
	now, err := r.rights(ctx)
	if err != nil || now == r.state.Rights {
		return err
	}
	return fmt.Errorf("%w: it has the rights to read %s, and you may read %s; get the same rights, or export to an empty destination with --from %d",
		ErrMismatch, r.state.Rights, now, max(r.state.Through, r.state.Pending.Last)+1)
}

func (r *run) rights(ctx context.Context) (string, error) {
	identity, err := r.client.Identity(ctx)
	if err != nil {
		return "", err
	}
	r.identity = identity
	readable := rights.Readable(identity, r.Query)
	if readable == "" {
		return "", event.Errorf(event.CodeDenied, "%s may read none of the selected streams; 'edri whoami' shows the rights", identity.Principal)
	}
	return readable, nil
}
