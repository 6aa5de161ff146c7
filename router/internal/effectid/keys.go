package effectid

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// deletionKey is the key of a row whose value changes whenever a subscription is deleted. The value goes into the
// effect ids of new subscriptions, so a recreated subscription gets new ids; see ids.Subscription.
var deletionKey = []byte{rows.KindDeletion}

// PutInitialKey stores the key from which a new subscription's effect ids are derived.
func PutInitialKey(tx *core.Tx, name []byte, generation uint64) error {
	if tx.Feature() < feature.DeliveryIDs {
		return nil
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return err
	}
	row, err := tx.Get(deletionKey)
	if err != nil {
		return err
	}
	var mark ids.Hash
	copy(mark[:], row)
	putKey(tx, generation, ids.Subscription(cluster, name, mark))
	return nil
}

// PutKeyAfterSeek stores a new key from which effect ids are derived, so that events get new effect ids after a seek.
func PutKeyAfterSeek(tx *core.Tx, generation uint64) error {
	if tx.Feature() < feature.DeliveryIDs {
		return nil
	}
	key, err := tx.FreshKey()
	if err == nil {
		putKey(tx, generation, key)
	}
	return err
}

func putKey(tx *core.Tx, generation uint64, key ids.Hash) {
	f := rows.IDForms{Key: key, Spans: []rows.Span{{From: 0, Form: rows.FormOpen}}}
	tx.Put(rows.NumberKey(rows.KindForms, generation), f.Append(nil))
}

// MarkDeletion stores a new value under deletionKey. A subscription that is created again with the same name then gets
// different effect ids.
func MarkDeletion(tx *core.Tx) error {
	if tx.Feature() < feature.DeliveryIDs {
		return nil
	}
	mark, err := tx.FreshKey()
	if err == nil {
		tx.Put(deletionKey, mark[:])
	}
	return err
}

// earlierForms returns the effect id formats for an old subscription, which has no stored formats. Formats are stored
// only since the feature level feature.DeliveryIDs.
func earlierForms(cluster event.Epoch, generation uint64, lastBefore event.Position) rows.IDForms {
	return rows.IDForms{Key: ids.Generation(cluster, generation), Spans: []rows.Span{{From: 0, Form: rows.FormPlain}, {From: lastBefore + 1, Form: rows.FormOpen}}}
}

func getForms(tx *core.Tx, generation uint64) (rows.IDForms, error) {
	row, err := tx.Get(rows.NumberKey(rows.KindForms, generation))
	if err != nil {
		return rows.IDForms{}, err
	}
	if row != nil {
		return rows.ParseIDForms(row)
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return rows.IDForms{}, err
	}
	lastBefore, err := tx.LastBeforeIDs()
	return earlierForms(cluster, generation, lastBefore), err
}

// GetRecipe returns the inputs from which a pending event's effect id is computed. It returns the zero value if the
// cluster has not reached feature.DeliveryIDs.
func GetRecipe(tx *core.Tx, generation uint64, p event.Position) (rows.Recipe, error) {
	if tx.Feature() < feature.DeliveryIDs {
		return rows.Recipe{}, nil
	}
	row, err := tx.Get(rows.EventKey(rows.KindRecipe, generation, p))
	if err != nil {
		return rows.Recipe{}, err
	}
	if row != nil {
		return rows.ParseRecipe(row)
	}
	f, err := getForms(tx, generation)
	if err != nil {
		return rows.Recipe{}, err
	}
	return f.At(generation, p), nil
}

// KeepRecipe stores the inputs of a dead letter's effect id, so that the id stays the same if the dead letter is
// redriven after a seek.
//
// The row outlives the delivery, because a tunnel can make a finished event pending again. It stays until the next
// seek, or until the subscription is deleted.
func KeepRecipe(tx *core.Tx, s *rows.Subscription, p event.Position) error {
	if tx.Feature() < feature.DeliveryIDs {
		return nil
	}
	row, err := tx.Get(rows.EventKey(rows.KindDead, s.ID, p))
	if err != nil {
		return err
	}
	letter, err := rows.ParseDead(row)
	if err != nil || letter.Generation == s.Generation {
		return err
	}
	if letter.Recipe.Form == rows.FormOpen {
		letter.Recipe = rows.Recipe{Form: rows.FormPlain, Generation: letter.Generation}
	}
	tx.Put(rows.EventKey(rows.KindRecipe, s.Generation, p), letter.Recipe.Append(nil))
	return nil
}

// SetForm sets the format of a subscription's effect ids from a position on.
func SetForm(tx *core.Tx, o routerop.SetForm) ([]byte, error) {
	if _, ok, err := rows.GetProgress(tx, o.Generation); !ok || err != nil {
		return nil, err
	}
	f, err := getForms(tx, o.Generation)
	if err != nil {
		return nil, err
	}
	f.Add(o.Span)
	f.Set = tx.Stamp()
	tx.Put(rows.NumberKey(rows.KindForms, o.Generation), f.Append(nil))
	return nil, nil
}
