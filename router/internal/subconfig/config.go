package subconfig

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/rows"
)

// Decode decodes an edri.v1.SubscriptionConfig without adding defaults. It returns the filter unparsed, because
// the state machine never evaluates filters.
func Decode(b []byte) (s event.Subscription, filter []byte, err error) {
	var ordering, deadLetters, description, stream, prefix, onDead []byte
	var ackWait int64
	var priority uint64
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&filter)
		case 2:
			f.SetBytes(&ordering)
		case 3:
			f.SetInt64(&ackWait)
		case 4:
			f.SetInt(&s.MaxDeliver)
		case 5:
			addDurations(&f, &s.Backoff)
		case 6:
			f.SetInt(&s.MaxInFlight)
		case 7:
			f.SetInt(&s.MaxPending)
		case 8:
			f.SetUint64(&priority)
		case 9:
			f.SetBytes(&deadLetters)
		case 10:
			f.SetBytes(&description)
		case 11:
			f.SetUint32(&s.Version)
		case 12:
			f.SetInt64((*int64)(&s.MaxHoldAge))
		case 13:
			f.SetInt64(&s.MaxHoldBytes)
		case 14:
			f.SetBytes(&onDead)
		case 15:
			f.SetBytes(&stream)
		case 16:
			f.SetBytes(&prefix)
		case fieldTarget:
			if f.Once() && f.WantBytes() {
				s.Target, err = decodeTarget(f.Bytes)
				f.Fail(err)
			}
		case 18:
			f.SetString(&s.Where)
			if s.Where == "" {
				// Reject the field if it is present but empty, because nodes of 0.7.0 cannot decode it.
				f.Unknown()
			}
		case 19:
			f.SetString(&s.OnLoss)
			if s.OnLoss == "" { // like an empty where
				f.Unknown()
			}
		default:
			f.Unknown()
		}
	}
	if priority > math.MaxUint32 {
		f.Failf("priority is out of range")
	}
	s.OrderingKey, s.DeadLetterStream, s.Description = string(ordering), string(deadLetters), string(description)
	s.Stream, s.StreamPrefix = string(stream), string(prefix)
	s.OnDead = string(onDead)
	s.AckWait, s.Priority = time.Duration(ackWait), int(protowire.DecodeZigZag(priority))
	return s, filter, f.Err()
}

// maxWaits limits the number of backoff delays that the decoder accepts. event.Subscription has a stricter limit.
const maxWaits = 1000

// addDurations decodes a repeated protobuf field of durations, and appends them to dst.
func addDurations(f *wire.Fields, dst *[]time.Duration) {
	f.Each(func(v uint64) error {
		if len(*dst) == maxWaits {
			return fmt.Errorf("%w: more than %d waits", wire.ErrMalformed, maxWaits)
		}
		*dst = append(*dst, time.Duration(v))
		return nil
	})
}

// Parse reads and checks a config that a client sends, with defaults for missing
// fields. Its errors are *event.Error.
func Parse[T ~string | ~[]byte](name T, config []byte) (event.Subscription, error) {
	s, err := Read(name, config)
	if err == nil {
		err = s.Filter.CheckAttributes()
	}
	if err == nil {
		err = checkSecret(s.Target)
	}
	if err == nil {
		_, err = ParseWhere(&s)
	}
	return s, err
}

// Read is like Parse, but for a stored config. It does not check the filter's attributes, because the
// config may be older than that check.
func Read[T ~string | ~[]byte](name T, config []byte) (event.Subscription, error) {
	s, filter, err := Decode(config)
	if err != nil {
		return s, event.Errorf(event.CodeInvalid, "config: %v", err)
	}
	if len(filter) > 0 {
		if s.Filter, err = event.ParseFilter(filter); err != nil {
			return s, err
		}
	}
	if HasHeadersWithoutPush(s.Target) {
		// Headers are invalid without a push URL. Ignore them here, because the function retarget drops or rejects them
		// later.
		s.Target.Headers = ""
	}
	s.Name = string(name)
	return s.Normalised()
}

// Applied decodes a stored config for the state machine. It adds the defaults and leaves out the filter. It does
// not validate the values again, because the allowed ranges may differ between versions.
//
// The defaults of max_deliver, backoff and dead_letter_stream must never change. Old Raft entries must give the same
// results when they are applied again.
func Applied(name, config []byte) (event.Subscription, error) {
	s, _, err := Decode(config)
	if err != nil {
		return s, fmt.Errorf("%w: config of %q: %w", rows.ErrCorrupt, name, err)
	}
	s.Name = string(name)
	return s.WithDefaults(), nil
}

// NamesTypePrefix reports whether a filter asks for types that begin with prefix.
func NamesTypePrefix(f *event.Filter, prefix string) bool {
	if strings.HasPrefix(f.Exact["type"], prefix) || strings.HasPrefix(f.Prefix["type"], prefix) {
		return true
	}
	for i := range f.All {
		if NamesTypePrefix(&f.All[i], prefix) {
			return true
		}
	}
	for i := range f.Any {
		if NamesTypePrefix(&f.Any[i], prefix) {
			return true
		}
	}
	return false
}

// ParseWhere parses a subscription's `where` condition. It does not give the parser the current time, because a
// relative time would then mean something else on each leader.
func ParseWhere(s *event.Subscription) (*filter.Where, error) {
	return filter.ParseWhere(s.Where, time.Time{})
}

// LevelOf returns the lowest feature level at which every node can read a valid config.
func LevelOf(config []byte) uint32 {
	s, _, _ := Decode(config)
	if where, _ := ParseWhere(&s); where.Overrules() {
		return feature.UncheckedWhere
	}
	return feature.First
}

// SameFilter reports whether two configs have literally the same filter, streams and where condition.
func SameFilter(before, after []byte) (bool, error) {
	a, filterA, errA := Decode(before)
	b, filterB, errB := Decode(after)
	if err := errors.Join(errA, errB); err != nil {
		return false, fmt.Errorf("%w: config: %w", rows.ErrCorrupt, err)
	}
	return bytes.Equal(filterA, filterB) && a.Stream == b.Stream && a.StreamPrefix == b.StreamPrefix && a.Where == b.Where, nil
}
