package client

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// Once makes a request or a commit take effect once per key, whichever programs and nodes it comes from. Each principal
// has its own keys; anonymous callers share theirs. All nodes must run a release that supports idempotency keys.
type Once struct {
	// Key is an idempotency key of 1 to 255 bytes, such as the id of an order.
	Key string
	// Digest is a hash of the data that belongs to the key, at most 64 bytes. Using the key again
	// with another digest fails with id_conflict. For a request, the default is a hash of the
	// stream and the event's type, subject and data. For a commit, no digest is compared by
	// default.
	Digest []byte
	// Keep is how long the cluster remembers the key; default 1 hour, at most 7 days. The key and
	// outcome of a request are kept for at least an hour after its deadline.
	Keep time.Duration
}

// OnceOp returns the operation that makes its commit take effect once per key. It must be the first
// operation, and not the only one. If the key was used before, the commit has no effect, and UsedAt
// returns the position of the earlier commit.
func OnceOp(o Once) Op {
	m, err := o.message()
	if err != nil {
		return Op{err: err}
	}
	return keyOp(ops.Once, m)
}

// UsedAt reports whether err says that a commit's idempotency key was used before. If so, it
// returns the position of the first event of the earlier commit.
func UsedAt(err error) (first event.Position, ok bool) {
	var e *event.Error
	if !errors.As(err, &e) || e.Code != event.CodeExists {
		return 0, false
	}
	return e.Position, e.Position != 0
}

func (o *Once) message() (*edriv1.Once, error) {
	if err := event.CheckName("idempotency key", o.Key); err != nil {
		return nil, err
	}
	return &edriv1.Once{Key: o.Key, Digest: o.Digest, Keep: int64(o.Keep)}, nil
}

// encode returns the encoded Once field of a SendRequest, or nil if o is nil.
func (o *Once) encode() ([]byte, error) {
	if o == nil {
		return nil, nil
	}
	m, err := o.message()
	if err != nil {
		return nil, err
	}
	return proto.Marshal(m)
}
