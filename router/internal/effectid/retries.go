package effectid

import (
	"bytes"
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
)

// The retries of a request may have different event ids, which later events inherit as correlation and causation ids.
// These later events are still the same work, and must lead to the same effect ids.
//
// So the events that a handler appends get ids of the form OWN-WORK/INDEX. OWN is derived from the delivered event, and
// prevents id conflicts. WORK is the handler's effect id without the subscription's name. Later effect ids use WORK and
// ignore OWN. The id of a step's event is WORK/INDEX. For a response over a link, see forward.ResponseID.
const (
	WorkMark   = "-"
	hashDigits = 2 * len(ids.Hash{})
	stepSource = "/workflows/" // The workflow's name follows this prefix.
)

// workID returns the part of an event's id that stays the same if the request that caused the event is retried. It
// returns nil if the id has no such part.
func workID(h *event.Header) []byte {
	if string(h.Kind) == event.KindResponse {
		if work := forward.WorkOf(h.ID); work != nil {
			return work
		}
	}
	id := h.ID
	if beginsWithHash(id, WorkMark[0]) {
		id = id[hashDigits+1:]
	} else if !bytes.HasPrefix(h.Source, []byte(stepSource)) {
		return nil
	}
	if !beginsWithHash(id, '/') {
		return nil
	}
	return id
}

func beginsWithHash(id []byte, next byte) bool {
	if len(id) <= hashDigits || id[hashDigits] != next {
		return false
	}
	_, ok := ids.Parse(string(id[:hashDigits]))
	return ok
}

// OfWork returns an effect id that stays the same in all retries of a request. The id lacks the subscription's name.
//
// The event may be the request itself, or an event that the request caused (see workID). For any other event the result
// is "". The record of the request's attempts (c) may be nil.
func (k *Keys) OfWork(subscription string, r rows.Recipe, rec *log.Record, h *event.Header, c *rows.Call) (string, error) {
	if c != nil && c.SharesID {
		return ids.SharedDeliveryOfCall(cmp.Or(origin.First(rec.Origin), k.Lineage.Cluster()), subscription, c.Hash).String(), nil
	}
	if c != nil {
		return ids.DeliveryOfCall(k.Lineage.Cluster(), r.Key, c.Hash).String(), nil
	}
	id := workID(h)
	if id == nil {
		return "", nil
	}
	bare, err := event.DecodeEvent(rec.Event)
	if err != nil {
		return "", err
	}
	delete(bare.Extensions, event.AttrCorrelation)
	delete(bare.Extensions, event.AttrCausation)
	e := ids.Event{Source: h.Source, ID: id, Content: bare.Fingerprint().Content, Stream: rec.Stream, From: origin.First(rec.Origin)}
	e.Time, _ = h.Attribute("time")
	return ids.Delivery(k.Lineage.Cluster(), r.Key, &e).String(), nil
}
