package console

import (
	"context"
	"net/http"
	"time"

	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	// readTimeout bounds the calls for a page or a dialog, and actionTimeout the calls of an action.
	readTimeout   = 5 * time.Second
	actionTimeout = 30 * time.Second
)

// request is a visit with its session. Pages and actions get only the visit.
type request struct {
	*ui.Visit
	handler *Handler
	token   string // of the session; empty: none. identify sets it
}

// begin returns a request whose calls end after timeout; 0: never. Call identify next, and end at last.
func (h *Handler) begin(r *http.Request, timeout time.Duration) (v *request, end func()) {
	// Lists of streams and counts of runs take no consistency, but must work without a quorum.
	v = &request{Visit: h.shared.NewVisit(priorwrites.Assume(r.Context()), r), handler: h}
	cancel := func() {}
	if timeout > 0 {
		v.Ctx, cancel = context.WithTimeout(v.Ctx, timeout)
	}
	return v, func() {
		cancel()
		if v.Client != nil && h.cfg.Connect != nil {
			_ = v.Client.Close() // never fails
		}
	}
}

// identify finds the request's session, gets the visit's client, and asks the cluster for the user's present rights.
func (v *request) identify() error {
	token, err := v.handler.tokenOf(v.Request)
	if err != nil {
		return err
	}
	return v.identifyBy(token)
}

// identifyBy is identify for a known token.
func (v *request) identifyBy(token string) (err error) {
	v.token = token
	cfg := v.handler.cfg
	switch {
	case cfg.Private && !equalSecrets(v.token, v.handler.secret):
		return errNotInvited
	case cfg.Connect == nil:
		v.Client = cfg.Client
	default:
		if v.Client, err = cfg.Connect(v.token); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(v.Ctx, readTimeout)
	defer cancel()
	v.User, err = explain.WhoAmI(ctx, v.Client)
	return err
}
