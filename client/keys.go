package client

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
)

const (
	keysGet       nodes.Unary[edriv1.GetKeyRequest, edriv1.KeyEntry]               = rpcnames.KeysGetProcedure
	keysGetStream nodes.TwoWay[getManyFrame, foundFrame]                           = rpcnames.KeysGetStreamProcedure
	keysList      nodes.Unary[edriv1.ListKeysRequest, edriv1.ListKeysResponse]     = rpcnames.KeysListProcedure
	keysHistory   nodes.Unary[edriv1.KeyHistoryRequest, edriv1.KeyHistoryResponse] = rpcnames.KeysHistoryProcedure
)

// KeyEntry is a key at one of its revisions.
type KeyEntry struct {
	Key   string
	Value []byte
	// ContentType is a media type; empty means that none was given.
	ContentType string
	// Revision is the position of the change. The field Created is the revision that created the key; a watch does not
	// set it.
	Revision, Created event.Position
	// Stamp is when the change was committed. Expires is when the key expires, or zero if it never does.
	Stamp, Expires time.Time
	Kind           KeyKind
}

// KeyKind is the kind of a change.
type KeyKind int

// These constants say how a key has changed. BucketDeleted occurs only in a watch, and means that all keys are gone.
const (
	KeyPut KeyKind = iota
	KeyDeleted
	KeyExpired
	BucketDeleted
)

// String returns "put", "deleted", "expired" or "bucket deleted".
func (k KeyKind) String() string {
	switch k {
	case KeyPut:
		return "put"
	case KeyDeleted:
		return "deleted"
	case KeyExpired:
		return "expired"
	case BucketDeleted:
		return "bucket deleted"
	}
	return "unknown"
}

// KeyReadOptions say how fresh an answer must be. The zero value is linearizable.
type KeyReadOptions struct {
	// If Stale is true, the server answers from its own copy of the data; see AllowStale.
	Stale bool
	// MinPosition makes the server wait until it has applied the position.
	MinPosition event.Position
	// The field At selects the key's value as of this position; 0 means the current value. Only Get supports it.
	At event.Position
}

func (o KeyReadOptions) readOptions() ReadOptions {
	if o.Stale {
		return ReadOptions{Consistency: AllowStale, MinPosition: o.MinPosition}
	}
	return ReadOptions{Consistency: Linearizable, MinPosition: o.MinPosition}
}

// ErrNoBucket is wrapped by the error of a read of keys whose bucket does not exist. That error has the code invalid,
// so that a test for not_found matches only a missing key.
var ErrNoBucket = nobucket.ErrMissing

// keyReadError returns the error that a program gets from a read of a bucket's keys.
func keyReadError(bucket string, err error) error {
	if nobucket.Is(err) {
		return nobucket.Refusal(bucket)
	}
	return err
}

// Bucket reads and changes the keys of one bucket.
type Bucket struct {
	client *Client
	name   string
}

// Bucket returns a handle for a bucket, which need not exist yet. The first put creates the bucket
// "default". Create other buckets with CreateBucket. For reads of a missing bucket, see ErrNoBucket.
func (c *Client) Bucket(name string) *Bucket { return &Bucket{client: c, name: name} }

// Put sets a key and returns its revision. It takes effect once, even if the client must resend it.
// After outcome_unknown the key may be set; after any other error it is not.
func (b *Bucket) Put(ctx context.Context, key string, value []byte, o PutOptions) (event.Position, error) {
	return b.change(ctx, PutKeyOp(b.name, key, value, o))
}

// CompareAndSet sets a key only if the key has the given revision. Revision 0 means that the key must not exist. If the
// check fails, the error is revision_conflict, and includes the actual revision.
func (b *Bucket) CompareAndSet(ctx context.Context, key string, revision event.Position, value []byte, o PutOptions) (event.Position, error) {
	o.Expected = &revision
	return b.change(ctx, PutKeyOp(b.name, key, value, o))
}

// Delete deletes a key and returns the revision of the deletion; 0 means that the key did not exist.
func (b *Bucket) Delete(ctx context.Context, key string, o DeleteOptions) (event.Position, error) {
	return b.change(ctx, DeleteKeyOp(b.name, key, o))
}

func (b *Bucket) change(ctx context.Context, op Op) (event.Position, error) {
	result, err := b.client.Commit(ctx, op)
	if err != nil {
		return 0, err
	}
	return result.Results[0].Key.Revision, nil
}

// Txn executes a transaction atomically: t.Then if all conditions are true, or else t.Otherwise. Conditions and
// operations may concern other buckets too.
func (b *Bucket) Txn(ctx context.Context, t KeyTxn) (KeyTxnResult, error) {
	return b.client.Txn(ctx, t)
}

// Txn is the same as Bucket.Txn.
func (c *Client) Txn(ctx context.Context, t KeyTxn) (KeyTxnResult, error) {
	result, err := c.Commit(ctx, KeyTxnOp(t))
	if err != nil {
		return KeyTxnResult{}, err
	}
	if c.cluster.Checking {
		return KeyTxnResult{Succeeded: true, Steps: make([]KeyStepResult, len(t.Then))}, nil
	}
	if result.Results[0].Txn == nil {
		return KeyTxnResult{}, event.Errorf(event.CodeInternal, "the server's answer has no result of the transaction")
	}
	return *result.Results[0].Txn, nil
}

// Get returns a key, or not_found. If o.At is older than the key's retained history, the error code is compacted.
// Concurrent reads are sent in batches.
func (b *Bucket) Get(ctx context.Context, key string, o KeyReadOptions) (e KeyEntry, err error) {
	if o == (KeyReadOptions{}) {
		e, err = b.client.reads.get(ctx, b.name, key)
		return e, keyReadError(b.name, err)
	}
	request := &edriv1.GetKeyRequest{Bucket: b.name, Key: key, At: uint64(o.At)}
	ask := b.client.askJournal(o.readOptions(), &request.Consistency, &request.MinPosition)
	err = ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := keysGet.Call(ctx, n, request)
		if err == nil {
			e = newKeyEntry(response)
			b.saw(ctx, n, e)
		}
		return err
	})
	return e, keyReadError(b.name, err)
}

// saw records the revisions of keys that a server has just returned; see package seen.
func (b *Bucket) saw(ctx context.Context, n *nodes.Server, entries ...KeyEntry) {
	sawKeys(seen.In(ctx), n.LastEpoch(), b.name, entries...)
}

// ReadKey reads a key like Bucket.Get. It implements managers.KeyReader, through which handlers read keys.
func (c *Client) ReadKey(ctx context.Context, bucket, key string) (managers.Key, error) {
	e, err := c.Bucket(bucket).Get(ctx, key, KeyReadOptions{})
	return managers.Key{
		Bucket: bucket, Key: e.Key, Value: e.Value, ContentType: e.ContentType, Revision: e.Revision, Expires: e.Expires,
	}, err
}

var _ managers.KeyReader = (*Client)(nil)

// KeyPage is one page of a list of keys.
type KeyPage struct {
	Keys []KeyEntry
	// More is true if more keys follow this page.
	More bool
	// Position is the last position at the time of the read. A watch from Position+1 misses no
	// change.
	Position event.Position
}

// Page returns keys that begin with prefix, in byte order, starting after the given key. The limit is the page size; 0
// means 1,000. The page is shorter if the values are large.
func (b *Bucket) Page(ctx context.Context, prefix, after string, limit int, o KeyReadOptions) (page KeyPage, err error) {
	return b.page(ctx, prefix, after, false, limit, o)
}

// PageReverse is like Page, but in descending order. It starts below the given key (before). If that key is empty, it
// starts at the last key.
func (b *Bucket) PageReverse(ctx context.Context, prefix, before string, limit int, o KeyReadOptions) (KeyPage, error) {
	return b.page(ctx, prefix, before, true, limit, o)
}

func (b *Bucket) page(ctx context.Context, prefix, after string, reverse bool, limit int, o KeyReadOptions) (page KeyPage, err error) {
	if o.At != 0 {
		return page, event.Errorf(event.CodeInvalid, "a list of keys has only the current values: leave out At, or read each key with Get")
	}
	request := &edriv1.ListKeysRequest{
		Bucket: b.name, Prefix: prefix, After: after, Reverse: reverse, Limit: uint32(max(limit, 0)),
	}
	ask := b.client.askJournal(o.readOptions(), &request.Consistency, &request.MinPosition)
	err = ask(ctx, func(ctx context.Context, n *nodes.Server) error {
		m, err := keysList.Call(ctx, n, request)
		if err != nil {
			return err
		}
		page = KeyPage{Keys: newKeyEntries(m.Keys), More: m.More, Position: event.Position(m.Position)}
		b.saw(ctx, n, page.Keys...)
		return nil
	})
	return page, keyReadError(b.name, err)
}

// List returns the keys that begin with prefix, in the order of their bytes. The sequence ends
// after the first error. A key that changes meanwhile is listed in either its old or its new state.
func (b *Bucket) List(ctx context.Context, prefix string, o KeyReadOptions) iter.Seq2[KeyEntry, error] {
	return func(yield func(KeyEntry, error) bool) {
		after := ""
		for {
			page, err := b.Page(ctx, prefix, after, 0, o)
			if err != nil {
				yield(KeyEntry{}, err)
				return
			}
			for _, e := range page.Keys {
				if !yield(e, nil) {
					return
				}
				after = e.Key
			}
			if !page.More || len(page.Keys) == 0 {
				return
			}
			o.MinPosition = max(o.MinPosition, page.Position) // the next page must not come from an older state
		}
	}
}

// History returns the kept changes of a key, oldest first, with its deletions. The boolean result is true if earlier
// changes are no longer kept.
func (b *Bucket) History(ctx context.Context, key string, o KeyReadOptions) (list []KeyEntry, cut bool, err error) {
	request := &edriv1.KeyHistoryRequest{Bucket: b.name, Key: key}
	for more := true; more; {
		var page *edriv1.KeyHistoryResponse
		ask := b.client.askJournal(o.readOptions(), &request.Consistency, &request.MinPosition)
		err := ask(ctx, func(ctx context.Context, n *nodes.Server) error {
			response, err := keysHistory.Call(ctx, n, request)
			if err == nil {
				page = response
				b.saw(ctx, n, newKeyEntries(page.Entries)...)
			}
			return err
		})
		if err != nil {
			return nil, false, keyReadError(b.name, err)
		}
		list = append(list, newKeyEntries(page.Entries)...)
		cut = page.Cut
		if more = page.More && len(page.Entries) > 0; more {
			request.After = uint64(list[len(list)-1].Revision)
		}
	}
	return list, cut, nil
}

func newKeyEntries(messages []*edriv1.KeyEntry) []KeyEntry {
	list := make([]KeyEntry, len(messages))
	for i, m := range messages {
		list[i] = newKeyEntry(m)
	}
	return list
}

func newKeyEntry(m *edriv1.KeyEntry) KeyEntry {
	e := KeyEntry{
		Key: m.Key, Value: m.Value, ContentType: m.ContentType, Kind: KeyKind(m.Kind),
		Revision: event.Position(m.Revision), Created: event.Position(m.Created), Stamp: time.Unix(0, m.Stamp).UTC(),
	}
	if m.Expires != 0 {
		e.Expires = time.Unix(0, m.Expires).UTC()
	}
	return e
}
