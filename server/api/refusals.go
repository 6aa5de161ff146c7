package api

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/api/internal/auth"
)

// Refusals counts requests that lacked a credential or a right, and logs some of
// them. A nil one does nothing.
type Refusals struct {
	// Lacked, if set before the first request, is called with each right for which a commit, a stream or a call that
	// names its object is refused. granted reports whether the principal has got the right since. If the commit had a
	// handler's effects, settles is the right to consume the handler's subscription.
	Lacked func(principal string, right, settles core.Right, granted func() bool)
	// ShutOut, if set before the first request, is called when a worker or a consumer is refused before it has named
	// its workflows or subscriptions: it has no role, or no valid credential.
	ShutOut func(serves core.Object)

	counted *auth.Refusals
}

// NewRefusals returns Refusals whose metric is registered.
func NewRefusals(r prometheus.Registerer, logger *slog.Logger) (*Refusals, error) {
	counted, err := auth.NewRefusals(r, logger)
	if err != nil {
		return nil, err
	}
	refusals := &Refusals{counted: counted}
	counted.Lacked = refusals.reportLacked
	counted.ShutOut = refusals.reportShutOut
	return refusals, nil
}

// WrongCertificate notes that a connection has shown a certificate that is not trusted, for which
// it was closed. It counts as a wrong token of its address.
func (r *Refusals) WrongCertificate(address string, why error) {
	r.counted.WrongCertificate(address, why)
}

func (r *Refusals) reportLacked(principal string, right, settles core.Right, granted func() bool) {
	if r.Lacked != nil {
		r.Lacked(principal, right, settles, granted)
	}
}

func (r *Refusals) reportShutOut(serves core.Object) {
	if r.ShutOut != nil {
		r.ShutOut(serves)
	}
}
