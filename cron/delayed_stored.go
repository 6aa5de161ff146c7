package cron

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Most programs of 0.7.0 gave a delayed event its plain id. After its upgrade, such a program may repeat a call with
// id_per_time. Apply recognizes that repeat while the first event waits. Afterwards it would append the event again, as
// ID@TIME. So the node that receives the call looks for the first event, and then proposes the call as it was made at
// first. That also works while the feature level is held.

// dueSoon is how long before its time a waiting event may be appended between this check and apply.
const dueSoon = int64(time.Minute)

// RepeatsPlainID reports whether an encoded edri.v1.AppendLater with id_per_time repeats a delayed event that has its
// plain id, and that is appended already or will be soon. The current time (now) is in nanoseconds since 1970.
func RepeatsPlainID(view func() *core.View, body []byte, now int64) (bool, error) {
	o, err := decodeLater(body)
	if err != nil || !o.idPerTime || o.delay != 0 || o.at > now+dueSoon {
		return false, err
	}
	h, err := event.ScanHeader(o.event)
	if err != nil {
		return false, err
	}
	v := view()
	defer v.Close()
	key, digest := laterKey(&h)
	row, err := v.Get(machineName, key)
	if err != nil {
		return false, err
	}
	if row != nil {
		waiting, err := parseLater(row)
		return waiting.at == o.at && waiting.digest == digest, err
	}
	first, err := v.RecentEqual(&h)
	if first == nil || err != nil {
		return false, err
	}
	// An event that was appended before this due time had another one.
	repeat := laterRow{stream: o.stream, event: o.event}
	return first.Stream == repeat.target() && first.Stamp >= o.at, nil
}
