package cron

import (
	"iter"
	"strings"

	"github.com/edri-io/edri/core"
)

// Delayed is an event that waits to be appended. Its bytes are valid until the next one is yielded.
type Delayed struct {
	// Key begins with a hash of the event's source and id.
	Key    []byte
	At     int64 // in nanoseconds since 1970
	Stream string
	Event  []byte
}

// DelayedEvents yields the delayed events of a stream, or of the streams with a prefix, in the order of their
// keys and after a key. Empty arguments do not restrict. The sequence ends with an error.
func DelayedEvents(v *core.View, stream, prefix string, after []byte) iter.Seq2[Delayed, error] {
	return func(yield func(Delayed, error) bool) {
		it := v.Scan(machineName, append(append([]byte{kindLater}, after...), 0), []byte{kindLater + 1}, false)
		defer it.Close()
		for it.Next() {
			l, err := parseLater(it.Value())
			if err != nil {
				yield(Delayed{}, err)
				return
			}
			d := Delayed{Key: it.Key()[1:], At: l.at, Stream: l.target(), Event: l.event}
			if (stream == "" || d.Stream == stream) && strings.HasPrefix(d.Stream, prefix) && !yield(d, nil) {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Delayed{}, err)
		}
	}
}

// unreached implements core.StateMachine.Unreached. A purge cancels no delayed event: it may only be meant to
// shorten a stream.
func unreached(v *core.View, purge *core.Deletion) ([]core.Unreached, error) {
	waiting := core.Unreached{Owner: core.Owner{Kind: "delayed"}}
	var stream, prefix string
	if purge != nil {
		stream, prefix = purge.Stream, purge.StreamPrefix
	}
	for d, err := range DelayedEvents(v, stream, prefix, nil) {
		purged := purge != nil
		if err == nil && !purged {
			purged, err = v.WasPurged(d.Stream)
		}
		if err != nil {
			return nil, err
		}
		if purged {
			waiting.Count++
		}
	}
	if waiting.Count == 0 {
		return nil, nil
	}
	return []core.Unreached{waiting}, nil
}
