package routerop

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/origin"
)

// checkForwarded validates the fields that only a request from another cluster has. A local request always passes.
func checkForwarded(o *Send) error {
	switch {
	case o.Origin == "" && len(o.Link) == 0:
		return nil
	case o.Once != nil && len(o.Once.Digest) > 0:
		return event.Errorf(event.CodeInvalid, "the idempotency key of a request from another cluster has no digest")
	}
	return cmp.Or(event.CheckName("link", o.Link), origin.Check(o.Origin))
}

// Claim is a decoded edri.v1.ClaimRequest, with which a linked cluster reserves or declines a request.
type Claim struct {
	Name    []byte
	Request event.Position
	Cluster event.Epoch
	Decline bool
}

// DecodeClaim decodes the operation claim_request.
func DecodeClaim(b []byte) (Claim, error) {
	var o Claim
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetUint64((*uint64)(&o.Request))
		case 3:
			var id []byte
			f.SetBytes(&id)
			if len(id) != len(o.Cluster) {
				f.Failf("the id of a cluster has %d bytes, not %d", len(o.Cluster), len(id))
			}
			copy(o.Cluster[:], id)
		case 4:
			f.SetBool(&o.Decline)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckClaim validates the operation claim_request.
func CheckClaim(o Claim) error {
	switch {
	case o.Request == 0:
		return event.Errorf(event.CodeInvalid, "request 0: the first position is 1")
	case o.Cluster.IsZero():
		return event.Errorf(event.CodeInvalid, "cluster: is missing")
	}
	return CheckName(o.Name)
}

// Withdraw is a decoded edri.v1.WithdrawRequest, with which a link cancels a request that has not arrived yet.
type Withdraw struct {
	Link    []byte
	Key     []byte
	Timeout int64
}

// DecodeWithdraw decodes the operation withdraw_request.
func DecodeWithdraw(b []byte) (Withdraw, error) {
	var o Withdraw
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Key)
		case 2:
			f.SetInt64(&o.Timeout)
		case 3:
			f.SetBytes(&o.Link)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckWithdraw validates the operation withdraw_request.
func CheckWithdraw(o Withdraw) error {
	if timeout := time.Duration(o.Timeout); timeout < 0 || timeout > MaxTimeout {
		return event.Errorf(event.CodeInvalid, "timeout %v is not within 0 and %v", timeout, MaxTimeout)
	}
	return cmp.Or(event.CheckName("link", o.Link), event.CheckName("idempotency key", o.Key))
}
