package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
)

// The events of a bucket's stream. docs/guides/keys.md describes them.
const (
	keySource     = "/edri/kv"
	keyPut        = "edri.kv.put"
	keyDeleted    = "edri.kv.deleted"
	keyExpired    = "edri.kv.expired"
	bucketCreated = "edri.kv.bucket.created"
	bucketDeleted = "edri.kv.bucket.deleted"
)

var keyKinds = map[string]client.KeyKind{
	keyPut: client.KeyPut, keyDeleted: client.KeyDeleted, keyExpired: client.KeyExpired, bucketDeleted: client.BucketDeleted,
}

// ParseKeyTime reads a time or an age. It refuses the future, since a key may change until then.
func ParseKeyTime(text string, now time.Time) (time.Time, error) {
	t, err := event.ParsePast(strings.TrimSuffix(strings.TrimSpace(text), " UTC"), now)
	if err == nil && t.After(now) {
		return t, event.Errorf(event.CodeInvalid, "%s is in the future; a time without an offset is in UTC", Time(t))
	}
	return t, err
}

// PastKey is a key at a commit time, or at a position.
type PastKey struct {
	Bucket, Key string
	Time        time.Time
	position    event.Position // replaces Time, unless it is 0
}

// IsMissing reports whether a read has failed because the key or its bucket does not exist.
func IsMissing(err error) bool { return event.CodeOf(err) == event.CodeNotFound || nobucket.Is(err) }

// Get returns the key's value at the time. The error is not_found if the key had none, and compacted if that is
// no longer known. An entry that comes from an event lacks Created.
func (k PastKey) Get(ctx context.Context, c *client.Client, o client.KeyReadOptions) (client.KeyEntry, error) {
	history, _, err := c.Bucket(k.Bucket).History(ctx, k.Key, o)
	if err != nil && !IsMissing(err) { // a deleted bucket still has its events
		return client.KeyEntry{}, err
	}
	return k.GetWith(ctx, c, history, o)
}

// GetAt is Get for a position instead of the time. Position 0 gives the current value.
func (k PastKey) GetAt(ctx context.Context, c *client.Client, at event.Position, o client.KeyReadOptions) (client.KeyEntry, error) {
	o.At = at
	e, err := c.Bucket(k.Bucket).Get(ctx, k.Key, o)
	if at == 0 || event.CodeOf(err) != event.CodeCompacted && !IsMissing(err) { // a deleted bucket still has its events
		return e, err
	}
	k.position = at
	e, errStream := k.GetWith(ctx, c, nil, o)
	if errStream != nil && IsMissing(err) {
		return e, err
	}
	return e, errStream
}

// GetWith is Get for a caller that has read the key's last changes, oldest first. Earlier values come from the
// bucket's stream.
func (k PastKey) GetWith(ctx context.Context, c *client.Client, history []client.KeyEntry, o client.KeyReadOptions) (client.KeyEntry, error) {
	change, err := k.lastInHistory(ctx, c, history, o)
	if err == nil && change.Revision == 0 {
		change, err = k.lastInStream(ctx, c, o)
	}
	switch {
	case err != nil:
		return client.KeyEntry{}, err
	case change.Revision == 0:
		return client.KeyEntry{}, k.noValue("it was not put yet")
	case change.Kind == client.KeyDeleted:
		return client.KeyEntry{}, k.noValue("it was deleted at " + ExactTime(change.Stamp))
	case change.Kind == client.KeyExpired:
		return client.KeyEntry{}, k.noValue("it expired at " + ExactTime(change.Stamp))
	case change.Kind == client.BucketDeleted:
		return client.KeyEntry{}, k.noValue("the bucket was deleted at " + ExactTime(change.Stamp))
	}
	return change, nil
}

// Overdue returns a note if the entry's time to live was over at the time, or else "".
func (k PastKey) Overdue(e client.KeyEntry) string {
	if e.Expires.IsZero() || e.Expires.After(k.Time) {
		return ""
	}
	return fmt.Sprintf("the key was due to expire at %s, but the cluster had not removed it yet", Time(e.Expires))
}

// RestoreWarnings warns if the time may lie between a backup and its restore. The cluster records only the position
// of a restore, so that position is compared with the events before and after the time.
func (k PastKey) RestoreWarnings(ctx context.Context, c *client.Client) []string {
	status, err := c.Status(ctx)
	if err != nil {
		return []string{"could not check whether a restore has lost changes: " + ErrorText(err)}
	}
	if len(status.Lineage) < 2 || k.Time.Unix() <= 0 {
		return nil
	}
	before := firstPosition(ctx, c, client.Query{Until: k.Time, Reverse: true})
	after := firstPosition(ctx, c, client.Query{Since: k.Time})
	for _, restore := range status.Lineage[1:] {
		if before <= restore.After && (after == 0 || after > restore.After) {
			return []string{"the cluster was restored from a backup that may be older than this time, so the key may have had another value"}
		}
	}
	return nil
}

// firstPosition returns the position of a query's first event, or 0 if no event can be read.
func firstPosition(ctx context.Context, c *client.Client, q client.Query) event.Position {
	q.Limit = 1
	q.Consistency = client.AllowStale
	r := c.OpenRead(ctx, q)
	defer r.Close()
	r.OnWarning(func(string) {})
	if !r.Next() {
		return 0
	}
	return r.Event().Position
}

func (k PastKey) moment() string {
	if k.position > 0 {
		return fmt.Sprintf("position %d", k.position)
	}
	return Time(k.Time)
}

func (k PastKey) noValue(why string) error {
	return event.Errorf(event.CodeNotFound, "key %q of bucket %q had no value at %s: %s", k.Key, k.Bucket, k.moment(), why)
}

func (k PastKey) unknown(code event.Code, why string) error {
	return event.Errorf(code, "the value of key %q at %s is unknown: the history of bucket %q does not reach so far, and %s",
		k.Key, k.moment(), k.Bucket, why)
}

// lastInHistory returns the last change up to the time, or the zero entry if the history begins later.
func (k PastKey) lastInHistory(ctx context.Context, c *client.Client, history []client.KeyEntry, o client.KeyReadOptions) (client.KeyEntry, error) {
	next := slices.IndexFunc(history, func(e client.KeyEntry) bool { return e.Stamp.After(k.Time) })
	if next == 0 || len(history) == 0 {
		return client.KeyEntry{}, nil
	}
	if next < 0 {
		return history[len(history)-1], nil
	}
	// A long history comes in pages. It has a gap if the bucket has dropped changes between two of them.
	o.At = history[next].Revision - 1
	_, err := c.Bucket(k.Bucket).Get(ctx, k.Key, o)
	if err == nil || event.CodeOf(err) == event.CodeNotFound && history[next-1].Kind != client.KeyPut {
		return history[next-1], nil
	}
	return client.KeyEntry{}, ctx.Err()
}

// lastInStream returns the last change up to the time, or the zero entry if there was none.
func (k PastKey) lastInStream(ctx context.Context, c *client.Client, o client.KeyReadOptions) (client.KeyEntry, error) {
	if k.position == 0 && k.Time.Unix() <= 0 {
		return client.KeyEntry{}, nil
	}
	q := client.Query{Stream: event.KeyStreamPrefix + k.Bucket, MinPosition: o.MinPosition}
	if o.Stale {
		q.Consistency = client.AllowStale
	} else if o.MinPosition == 0 {
		q.Consistency = client.Linearizable
	}
	e, err := k.lastEvent(ctx, c, q)
	if err == nil {
		q.From = e.Position + 1
		err = checkNoChangeDeleted(ctx, c, q)
	}
	switch code := event.CodeOf(err); code {
	case event.CodeCompacted:
		return client.KeyEntry{}, k.unknown(code, "retention or a purge has deleted events of "+q.Stream)
	case event.CodeDenied:
		return client.KeyEntry{}, k.unknown(code, "you may not read the stream "+q.Stream)
	}
	kind, isChange := keyKinds[e.Type]
	if err != nil || !isChange {
		return client.KeyEntry{}, err
	}
	change := client.KeyEntry{Key: k.Key, Value: e.Data, ContentType: e.DataContentType, Revision: e.Position, Stamp: e.Stamp, Kind: kind}
	if expires, ok := e.Extensions["kvexpires"]; ok {
		change.Expires, err = time.Parse(time.RFC3339Nano, expires.String())
	}
	return change, err
}

// lastEvent returns the last event up to the time that changed the key, or created or deleted its bucket.
// It returns the zero event if none is left.
func (k PastKey) lastEvent(ctx context.Context, c *client.Client, q client.Query) (event.Recorded, error) {
	q.Source = keySource
	q.Until = k.Time
	q.To = k.position
	q.Reverse = true
	q.Types = client.TypesOf(bucketCreated, bucketDeleted)
	q.Limit = 1
	var ofBucket event.Recorded
	for e, err := range c.Read(ctx, q) {
		if err != nil {
			return e, err
		}
		ofBucket = e
	}
	q.Types = client.TypesOf(keyPut, keyDeleted, keyExpired)
	if len(k.Key) <= event.MaxNameBytes {
		q.Subject = k.Key
	} else {
		q.Limit = 0 // a long key is in an extension, which has no index
	}
	for e, err := range c.Read(ctx, q) {
		if err != nil {
			return e, err
		}
		if e.Position < ofBucket.Position {
			break
		}
		if e.Subject == k.Key || e.Extensions["kvkey"].String() == k.Key {
			return e, nil
		}
	}
	return ofBucket, nil
}

// checkNoChangeDeleted returns compacted if a change from q.From on may be missing. It asks for each type,
// because a rule of retention can delete a key's deletion and leave its put.
func checkNoChangeDeleted(ctx context.Context, c *client.Client, q client.Query) error {
	q.To = q.From
	for typ := range keyKinds {
		q.Type = typ
		for _, err := range c.Read(ctx, q) {
			if err != nil {
				return err
			}
		}
	}
	return nil
}
