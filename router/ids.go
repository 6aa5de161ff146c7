package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// deletionKey is the key of a row whose value changes whenever a subscription is deleted. The value goes into the
// effect ids of new subscriptions, so a recreated subscription gets new ids; see ids.Subscription.
var deletionKey = []byte{kindDeletion}

// putInitialKey stores the key from which a new subscription's effect ids are derived.
func putInitialKey(tx *core.Tx, name []byte, generation uint64) error {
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

// putKeyAfterSeek stores a new key from which effect ids are derived, so that events get new effect ids after a seek.
func putKeyAfterSeek(tx *core.Tx, generation uint64) error {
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
	f := idForms{key: key, spans: []span{{0, formOpen}}}
	tx.Put(numberKey(kindForms, generation), f.append(nil))
}

// markDeletion stores a new value under deletionKey. A subscription that is created again with the same name then gets
// different effect ids.
func markDeletion(tx *core.Tx) error {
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
func earlierForms(cluster event.Epoch, generation uint64, lastBefore event.Position) idForms {
	return idForms{key: ids.Generation(cluster, generation), spans: []span{{0, formPlain}, {lastBefore + 1, formOpen}}}
}

func getForms(tx *core.Tx, generation uint64) (idForms, error) {
	row, err := tx.Get(numberKey(kindForms, generation))
	if err != nil {
		return idForms{}, err
	}
	if row != nil {
		return parseIDForms(row)
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return idForms{}, err
	}
	lastBefore, err := tx.LastBeforeIDs()
	return earlierForms(cluster, generation, lastBefore), err
}

// getRecipe returns the inputs from which a pending event's effect id is computed. It returns the zero value if the
// cluster has not reached feature.DeliveryIDs.
func getRecipe(tx *core.Tx, generation uint64, p event.Position) (recipe, error) {
	if tx.Feature() < feature.DeliveryIDs {
		return recipe{}, nil
	}
	row, err := tx.Get(eventKey(kindRecipe, generation, p))
	if err != nil {
		return recipe{}, err
	}
	if row != nil {
		return parseRecipe(row)
	}
	f, err := getForms(tx, generation)
	if err != nil {
		return recipe{}, err
	}
	return f.at(generation, p), nil
}

// keepRecipe stores the inputs of a dead letter's effect id, so that the id stays the same if the dead letter is
// redriven after a seek.
//
// The row outlives the delivery, because a tunnel can make a finished event pending again. It stays until the next
// seek, or until the subscription is deleted.
func keepRecipe(tx *core.Tx, s *subscription, p event.Position) error {
	if tx.Feature() < feature.DeliveryIDs {
		return nil
	}
	row, err := tx.Get(eventKey(kindDead, s.id, p))
	if err != nil {
		return err
	}
	letter, err := parseDead(row)
	if err != nil || letter.generation == s.generation {
		return err
	}
	if letter.recipe.form == formOpen {
		letter.recipe = recipe{form: formPlain, generation: letter.generation}
	}
	tx.Put(eventKey(kindRecipe, s.generation, p), letter.recipe.append(nil))
	return nil
}

// setFormOp is the operation set_id_form, by which the leader sets the format of effect ids from a position on.
// Repeating it is harmless. Its protobuf fields are: 1 generation, 2 from, 3 form.
type setFormOp struct {
	generation uint64
	span
}

func (o setFormOp) encode() []byte {
	b := wire.AppendUint(nil, 1, o.generation)
	b = wire.AppendUint(b, 2, uint64(o.from))
	return wire.AppendUint(b, 3, uint64(o.form))
}

func decodeSetForm(b []byte) (setFormOp, error) {
	var o setFormOp
	var form int
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&o.generation)
		case 2:
			f.SetUint64((*uint64)(&o.from))
		case 3:
			f.SetInt(&form)
		default:
			f.Unknown()
		}
	}
	if form != int(formCounted) && form != int(formHashed) {
		f.Failf("unknown form %d", form)
	}
	o.form = idForm(form)
	return o, f.Err()
}

// setForm sets the format of a subscription's effect ids from a position on.
func setForm(tx *core.Tx, o setFormOp) ([]byte, error) {
	if _, ok, err := getProgress(tx, o.generation); !ok || err != nil {
		return nil, err
	}
	f, err := getForms(tx, o.generation)
	if err != nil {
		return nil, err
	}
	f.add(o.span)
	f.set = tx.Stamp()
	tx.Put(numberKey(kindForms, o.generation), f.append(nil))
	return nil, nil
}
