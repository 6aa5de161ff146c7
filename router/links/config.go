package links

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// Config has the settings of a link. It is encoded as an edri.v1.LinkConfig, which describes the fields.
type Config struct {
	To                                []string      // addresses of the other cluster
	Token, CA, Cert, Key              string        // names of the secrets with which the link authenticates
	Send, Receive, Ask, Answer, Share []string      // select the events and requests that cross the link
	StreamPrefix, Prefix, As          string        // the streams to copy, the prefix for their copies, and the remote name of the link
	Rate                              int64         // compressed bytes a second in each direction; 0: no limit
	MaxHoldAge                        time.Duration // how long retention keeps events that the link has not sent
	MaxHoldBytes                      int64         // how many bytes of the journal retention keeps for unsent events
}

// fields returns pointers to the settings, in the order of their protobuf field numbers, which begin at 1.
func (c *Config) fields() []any {
	return []any{
		&c.To, &c.Token, &c.CA, &c.Cert, &c.Key, &c.Send, &c.Receive, &c.Ask, &c.Answer, &c.Share,
		&c.StreamPrefix, &c.Prefix, &c.As, &c.Rate, (*int64)(&c.MaxHoldAge), &c.MaxHoldBytes,
	}
}

// Encode returns the config as an edri.v1.LinkConfig.
func (c *Config) Encode() []byte { return encode(nil, c.fields()...) }

// DecodeConfig is the inverse of Encode.
func DecodeConfig(b []byte) (c Config, err error) {
	err = decode(b, c.fields()...)
	return c, err
}

// Sends returns the type patterns of the events that the link may send to the other cluster.
func (c *Config) Sends() []string { return slices.Concat(c.Send, c.Share) }

// Hold returns the age and size limits up to which this cluster protects unsent events from retention.
func (c *Config) Hold() (time.Duration, uint64) {
	return cmp.Or(c.MaxHoldAge, event.DefaultMaxHoldAge), uint64(cmp.Or(c.MaxHoldBytes, event.DefaultMaxHoldBytes))
}

// Overlaps reports whether the link may send an event whose stream and type begin with the prefixes.
func (c *Config) Overlaps(streamPrefix, typePrefix string) bool {
	if !strings.HasPrefix(streamPrefix, c.StreamPrefix) && !strings.HasPrefix(c.StreamPrefix, streamPrefix) ||
		strings.HasPrefix(typePrefix, event.OwnTypePrefix) || IsReserved(streamPrefix) {
		return false
	}
	return slices.ContainsFunc(c.Sends(), func(pattern string) bool {
		begin, open := strings.CutSuffix(pattern, "*")
		return strings.HasPrefix(begin, typePrefix) || open && strings.HasPrefix(typePrefix, begin)
	})
}

// IsReserved reports whether a stream is one of edri's own. No link copies such a stream.
func IsReserved(stream string) bool {
	return strings.HasPrefix(stream, event.KeyStreamPrefix) || strings.HasPrefix(stream, event.RunStreamPrefix) || strings.HasPrefix(stream, "edri/")
}
