package effectid

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
)

// Keys computes the part of an effect id that follows the subscription's name. It is valid for one epoch.
type Keys struct {
	Lineage    origin.Lineage
	LastBefore event.Position // events up to this position keep the old id format; see core.View.LastBeforeIDs
	contents   core.Contents
}

// NewKeys returns the Keys for the view's epoch.
func NewKeys(v *core.View) (*Keys, error) {
	lineage, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	lastBefore, err := v.LastBeforeIDs()
	return &Keys{Lineage: lineage, LastBefore: lastBefore}, err
}

// Forms reads a subscription's effect id formats from a read-only view, as getForms does from a transaction.
func (k *Keys) Forms(v *core.View, generation uint64) (rows.IDForms, error) {
	row, err := v.Get(rows.Table, rows.NumberKey(rows.KindForms, generation))
	if row == nil || err != nil {
		return earlierForms(k.Lineage.Cluster(), generation, k.LastBefore), err
	}
	return rows.ParseIDForms(row)
}

// KeptRecipe returns the inputs for the effect id of the event at p. A dead letter that was redriven after a seek has
// its original inputs stored. For any other event, KeptRecipe returns the inputs that the caller passed.
func KeptRecipe(v *core.View, usual rows.Recipe, p event.Position) (rows.Recipe, error) {
	row, err := v.Get(rows.Table, rows.EventKey(rows.KindRecipe, usual.Generation, p))
	if row == nil || err != nil {
		return usual, err
	}
	return rows.ParseRecipe(row)
}

// number returns the NUMBER for an unhashed effect id, which ends in NUMBER/POSITION.
func (k *Keys) number(r rows.Recipe, p event.Position) uint64 {
	if r.Form == rows.FormPlain {
		return r.Generation
	}
	return ids.Counted(k.Lineage.Cluster(), r.Key, k.Lineage.At(p))
}

// At computes an effect id from an event's position, and not from its content. The result lacks the
// subscription's name.
func (k *Keys) At(r rows.Recipe, p event.Position) string {
	if r.Form == rows.FormHashed {
		return ids.DeliveryAt(k.Lineage.Cluster(), r.Key, k.Lineage.At(p), p).String()
	}
	return CountedKey(k.number(r, p), p)
}

// CountedKey returns NUMBER/POSITION, the end of an unhashed effect id.
func CountedKey(number uint64, p event.Position) string {
	return strconv.FormatUint(number, 10) + "/" + p.String()
}

// Of returns the effect id of a journal event, without the subscription's name.
func (k *Keys) Of(v *core.View, r rows.Recipe, rec *log.Record, h *event.Header) (string, error) {
	if r.Form == rows.FormHashed && isRepeatableExpiry(h) {
		// The content is left out, because it names the commit, which differs after a restore.
		e := ids.Event{Source: h.Source, ID: h.ID, Stream: rec.Stream, From: origin.First(rec.Origin)}
		return ids.Delivery(k.Lineage.Cluster(), r.Key, &e).String(), nil
	}
	if r.Form != rows.FormHashed || strings.HasPrefix(string(h.Type), event.OwnTypePrefix) {
		return k.At(r, rec.Position), nil
	}
	content, err := k.contents.Of(v, rec.Position, h)
	if err != nil {
		return "", err
	}
	e := ids.Event{Source: h.Source, ID: h.ID, Content: content, Stream: rec.Stream, From: origin.First(rec.Origin)}
	e.Time, _ = h.Attribute("time")
	return ids.Delivery(k.Lineage.Cluster(), r.Key, &e).String(), nil
}

// isRepeatableExpiry reports whether an event is the expiry of a key, and has an id that a restore does not change.
// See feature.ExpiryIDs.
func isRepeatableExpiry(h *event.Header) bool {
	if string(h.Type) != event.OwnTypePrefix+"kv.expired" {
		return false
	}
	_, hashed := ids.Parse(string(h.ID))
	return hashed
}

// In returns the effect id that an event has in a subscription, without the subscription's name.
func In(v *core.View, generation uint64, rec *log.Record, h *event.Header) (string, error) {
	k, err := NewKeys(v)
	if err != nil {
		return "", err
	}
	forms, err := k.Forms(v, generation)
	if err != nil {
		return "", err
	}
	r, err := KeptRecipe(v, forms.At(generation, rec.Position), rec.Position)
	if err != nil {
		return "", err
	}
	return k.Of(v, r, rec, h)
}
