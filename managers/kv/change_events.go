package kv

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

// Attributes of the events that changes are.
const (
	Source     = "/edri/kv"
	typePrefix = event.OwnTypePrefix + "kv."

	typePut           = typePrefix + "put"
	typeDeleted       = typePrefix + "deleted"
	typeExpired       = typePrefix + "expired"
	typeBucketCreated = typePrefix + "bucket.created"
	typeBucketUpdated = typePrefix + "bucket.updated"
	typeBucketDeleted = typePrefix + "bucket.deleted"

	attrCommit  = "kvcommit"
	attrExpires = "kvexpires"
	attrKey     = "kvkey" // of a key that is too long for a subject
)

// announce appends the event of a change of a key and returns where it stands. If id is empty, the event gets a
// new id.
func (p *place) announce(typ, id string, key []byte, e *entry) (event.Position, error) {
	ev := event.Event{ID: id, Type: typ, Extensions: map[string]event.Value{}}
	if len(key) <= event.MaxNameBytes {
		ev.Subject = string(key)
	} else {
		ev.Extensions[attrKey] = event.String(string(key))
	}
	if e.kind == KindPut {
		ev.DataContentType, ev.Data = string(e.contentType), e.value
		if ev.Data == nil {
			ev.Data = []byte{} // there, of no bytes
		}
		if e.due > 0 {
			ev.Extensions[attrExpires] = event.Timestamp(time.Unix(0, e.due))
		}
	}
	return appendEvent(p.tx, p.name, &ev)
}

// expiryID returns the id of the event with which a put expires, or "" below feature.ExpiryIDs. The id is the same if
// the put expires again after a restore. The stamp distinguishes puts that get the same revision in different epochs.
func expiryID(tx *core.Tx, put *entry) (string, error) {
	if tx.Feature() < feature.ExpiryIDs {
		return "", nil
	}
	cluster, err := tx.Cluster()
	return ids.Sum("expiry", cluster, ids.Number(uint64(put.revision)), ids.Number(uint64(put.stamp))).String(), err
}

// announceBucket appends the event of a change of a bucket.
func announceBucket(tx *core.Tx, name []byte, typ string, config []byte) error {
	ev := event.Event{Type: typ, Extensions: map[string]event.Value{}}
	if typ != typeBucketDeleted {
		c, err := appliedConfig(config)
		if err != nil {
			return err
		}
		ev.DataContentType, ev.Data = "application/json", c.appendJSON(nil)
	}
	_, err := appendEvent(tx, name, &ev)
	return err
}

// appendTries bounds how many ids are tried for an event. A client may have taken some
// of them; that must neither stop the node nor keep it busy.
const appendTries = 100

func appendEvent(tx *core.Tx, bucket []byte, ev *event.Event) (event.Position, error) {
	ev.Source = Source
	ev.Extensions[attrCommit] = event.String(tx.Begin().String())
	stream := StreamPrefix + string(bucket)
	for try := range appendTries {
		if try > 0 || ev.ID == "" {
			ev.ID = tx.EventID()
		}
		position, revision, err := tx.Append(stream, event.ExpectAny, event.AppendEvent(nil, ev))
		if err == nil && revision != 0 {
			return position, nil
		}
		if err != nil && event.CodeOf(err) != event.CodeIDConflict {
			return 0, err
		}
	}
	return 0, event.Errorf(event.CodeIDConflict, "the ids of %d events of %s are taken by other events", appendTries, Source)
}
