package routerop

import (
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	maxDigestBytes = 64
	MaxKeep        = 7 * 24 * time.Hour
	defaultKeep    = time.Hour
)

// Once is a decoded edri.v1.Once, which gives a commit or a request an idempotency key.
type Once struct {
	Key    []byte
	Digest []byte
	Keep   int64
	// Forwarded is true if the key belongs to a request from another cluster. Such a key is stored without a digest of
	// the request's content.
	Forwarded bool
}

// DecodeOnce decodes the operation once.
func DecodeOnce(b []byte) (Once, error) {
	var o Once
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Key)
		case 2:
			f.SetBytes(&o.Digest)
		case 3:
			f.SetInt64(&o.Keep)
		default:
			f.Unknown()
		}
	}
	// This default must never change, because the results of log entries depend on it.
	if o.Keep == 0 {
		o.Keep = int64(defaultKeep)
	}
	return o, f.Err()
}

// setOnce decodes a field that holds an edri.v1.Once.
func setOnce(f *wire.Fields, dst **Once) {
	var b []byte
	f.SetBytes(&b)
	if f.Err() == nil {
		o, err := DecodeOnce(b)
		*dst = &o
		f.Fail(err)
	}
}

// CheckOnce validates the operation once.
func CheckOnce(o Once) error {
	switch keep := time.Duration(o.Keep); {
	case keep < 0 || keep > MaxKeep:
		return event.Errorf(event.CodeInvalid, "keep %v is not within 0 and %v", keep, MaxKeep)
	case len(o.Digest) > maxDigestBytes:
		return event.TooLarge("digest in bytes", int64(len(o.Digest)), maxDigestBytes)
	}
	return event.CheckName("idempotency key", o.Key)
}
