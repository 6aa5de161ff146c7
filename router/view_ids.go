package router

import (
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
)

// effectKeys computes the part of an effect id that follows the subscription's name. It needs the feature level
// feature.DeliveryIDs, and is valid for one epoch.
type effectKeys struct {
	lineage    origin.Lineage
	lastBefore event.Position // events up to this position keep the old id format; see core.View.LastBeforeIDs
	contents   core.Contents
}

func newEffectKeys(v *core.View) (*effectKeys, error) {
	lineage, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	lastBefore, err := v.LastBeforeIDs()
	return &effectKeys{lineage: lineage, lastBefore: lastBefore}, err
}

// forms reads a subscription's effect id formats from a read-only view, as getForms does from a transaction.
func (k *effectKeys) forms(v *core.View, generation uint64) (idForms, error) {
	row, err := v.Get(machineName, numberKey(kindForms, generation))
	if row == nil || err != nil {
		return earlierForms(k.lineage.Cluster(), generation, k.lastBefore), err
	}
	return parseIDForms(row)
}

// keptRecipe returns the inputs for the effect id of the event at p. A dead letter that was redriven after a seek has
// its original inputs stored. For any other event, keptRecipe returns the inputs that the caller passed.
func keptRecipe(v *core.View, usual recipe, p event.Position) (recipe, error) {
	row, err := v.Get(machineName, eventKey(kindRecipe, usual.generation, p))
	if row == nil || err != nil {
		return usual, err
	}
	return parseRecipe(row)
}

// number returns the NUMBER for an unhashed effect id, which ends in NUMBER/POSITION.
func (k *effectKeys) number(r recipe, p event.Position) uint64 {
	if r.form == formPlain {
		return r.generation
	}
	return ids.Counted(k.lineage.Cluster(), r.key, k.lineage.At(p))
}

// This method computes an effect id from an event's position, and not from its content. The result lacks the
// subscription's name.
func (k *effectKeys) at(r recipe, p event.Position) string {
	if r.form == formHashed {
		return ids.DeliveryAt(k.lineage.Cluster(), r.key, k.lineage.At(p), p).String()
	}
	return countedKey(k.number(r, p), p)
}

func countedKey(number uint64, p event.Position) string {
	return strconv.FormatUint(number, 10) + "/" + p.String()
}

// This method returns the effect id of a journal event, without the subscription's name.
func (k *effectKeys) of(v *core.View, r recipe, rec *log.Record, h *event.Header) (string, error) {
	if r.form == formHashed && isRepeatableExpiry(h) {
		// The content is left out, because it names the commit, which differs after a restore.
		e := ids.Event{Source: h.Source, ID: h.ID, Stream: rec.Stream, From: origin.First(rec.Origin)}
		return ids.Delivery(k.lineage.Cluster(), r.key, &e).String(), nil
	}
	if r.form != formHashed || strings.HasPrefix(string(h.Type), event.OwnTypePrefix) {
		return k.at(r, rec.Position), nil
	}
	content, err := k.contents.Of(v, rec.Position, h)
	if err != nil {
		return "", err
	}
	e := ids.Event{Source: h.Source, ID: h.ID, Content: content, Stream: rec.Stream, From: origin.First(rec.Origin)}
	e.Time, _ = h.Attribute("time")
	return ids.Delivery(k.lineage.Cluster(), r.key, &e).String(), nil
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

// Maker finds the subscription whose handler appended the event with the given id. It needs the position of the event
// that the handler was processing (cause). Maker recognizes only default ids, and returns nil if no subscription in the
// list fits.
func Maker(v *core.View, list []Subscription, cause event.Position, id string) (*Subscription, error) {
	for i := range list {
		if strings.HasPrefix(id, countedKey(list[i].Generation, cause)+"/") {
			return &list[i], nil
		}
	}
	if v.Feature < feature.DeliveryIDs {
		return nil, nil
	}
	rec, err := v.Journal().Get(cause)
	if event.CodeOf(err) == event.CodeCompacted {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return nil, err
	}
	var cache filter.Cache
	for i := range list {
		if !matches(&list[i], &h, rec.Stream, rec.Stamp, &cache) {
			continue
		}
		key, err := effectKeyIn(v, list[i].Generation, &rec, &h)
		if err != nil {
			return nil, err
		}
		if strings.HasPrefix(id, key+"/") || strings.HasPrefix(id, key+workMark) {
			return &list[i], nil
		}
	}
	return nil, nil
}

// effectKeyIn returns the effect id that an event has in a subscription, without the subscription's name.
func effectKeyIn(v *core.View, generation uint64, rec *log.Record, h *event.Header) (string, error) {
	k, err := newEffectKeys(v)
	if err != nil {
		return "", err
	}
	forms, err := k.forms(v, generation)
	if err != nil {
		return "", err
	}
	r, err := keptRecipe(v, forms.at(generation, rec.Position), rec.Position)
	if err != nil {
		return "", err
	}
	return k.of(v, r, rec, h)
}
