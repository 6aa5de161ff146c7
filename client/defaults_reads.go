package client

import (
	"context"
	"math"

	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/base/warnings"
)

// ErrNoBucket is wrapped by the error of a read of keys whose bucket does not exist, with the defaults of 0.7. That
// error has the code invalid, so that a test for not_found matches only a missing key.
var ErrNoBucket = nobucket.ErrMissing

// keyReadError returns the error that a program gets from a read of a bucket's keys.
func (c *Client) keyReadError(ctx context.Context, bucket string, err error) error {
	if !nobucket.Is(err) || c.defaults(ctx) < defaults.V07 {
		return err
	}
	return nobucket.Refusal(bucket)
}

// hiddenFlag is a boolean that == ignores, because its two values are 0 and -0. Programs compare an empty list of a
// Query with the zero value, but checkQuery must tell the two apart.
type hiddenFlag float64

func hide(set bool) hiddenFlag {
	if set {
		return hiddenFlag(math.Copysign(0, -1))
	}
	return 0
}

func (f hiddenFlag) isSet() bool { return math.Signbit(float64(f)) }

// checkQuery refuses an empty list that would select all events, with the defaults of 0.7.
func (c *Client) checkQuery(ctx context.Context, q *Query) error {
	switch {
	case !q.Types.empty.isSet() && !q.StreamPrefixes.empty.isSet() || c.defaults(ctx) < defaults.V07:
		return nil
	case q.Types.empty.isSet():
		return c.reporter(ctx).Warn(warnings.EmptyValue, "Query.Types: TypesOf got no type; to read all types, leave the field unset")
	}
	return c.reporter(ctx).Warn(warnings.EmptyValue, "Query.StreamPrefixes: PrefixesOf got no prefix, or an empty one; to read all streams, leave the field unset")
}
