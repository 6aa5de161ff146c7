package rows

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// Call groups a request with its retries (attempts), which all share one response. The row's key is the position of the
// first attempt, so new rows are adjacent in the table. The stored layout is:
//
//	version | uvarints: 0, last, answered, response, keep, until, ClaimedBy, ClaimedAt | owner |
//	texts: hash, holder, index | if not 0: flags (1: HasEffects, 2: SharesID) | uvarints: Acted
//
// Each later attempt has a row that points to the call's row:
//
//	version | uvarint first attempt | uvarint previous attempt
type Call struct {
	First, Last event.Position // the positions of the first and the last attempt
	// These are the positions of the attempt that got the successful response, and of that response. Both are 0 while
	// no attempt has succeeded.
	Answered, Response event.Position
	Hash               ids.Hash
	Owner              byte
	Keep               int64 // how long other clusters must remember the request after an attempt, in nanoseconds
	Until              int64 // the earliest time at which the rows may be deleted

	Holder    event.Epoch    // the linked cluster that may have begun an attempt, or zero
	ClaimedBy event.Position // the first attempt that this linked cluster reserved
	ClaimedAt int64          // when that cluster last claimed an attempt

	// Index is the key of the row by which a retry from a linked cluster finds this record. It is empty if the request
	// began in this cluster.
	Index string
	// HasEffects says that a handler has committed effects for an attempt without responding. It is recorded from
	// feature.ExpiredRepeats on.
	HasEffects bool
	// Acted lists the generations of the subscriptions that may commit no more effects without responding. It is
	// recorded from feature.EffectsOncePerCall on, and is empty unless HasEffects is set.
	Acted []uint64
	// SharesID says that subscriptions with the same name give the call the same effect id in every cluster. It is set
	// for the calls that begin from feature.SharedRequestIDs on, unless they expect several responses.
	SharesID bool
}

const (
	callHasEffects = 1 << iota
	callSharesID
)

// These values of Call.Owner say what deletes the rows of a request's attempts: a timer, or the run that sent it.
const (
	OwnerTimer = iota
	OwnerRun
	OwnerSingle // like OwnerTimer, but never retried: the request expects several responses, or NameIn named it
)

// CallKey returns the row key of a call.
func CallKey(attempt event.Position) []byte { return NumberKey(KindCall, uint64(attempt)) }

// PutCall stores a call.
func PutCall(tx *core.Tx, c *Call) {
	row := append(make([]byte, 0, 96), Version, 0)
	for _, n := range [...]uint64{
		uint64(c.Last), uint64(c.Answered), uint64(c.Response), uint64(c.Keep), uint64(c.Until), uint64(c.ClaimedBy), uint64(c.ClaimedAt),
	} {
		row = binary.AppendUvarint(row, n)
	}
	row = wire.AppendText(append(row, c.Owner), c.Hash[:])
	row = wire.AppendText(row, c.Holder[:])
	row = wire.AppendText(row, c.Index)
	var flags byte
	if c.HasEffects {
		flags |= callHasEffects
	}
	if c.SharesID {
		flags |= callSharesID
	}
	if flags != 0 {
		row = append(row, flags)
	}
	for _, generation := range c.Acted {
		row = binary.AppendUvarint(row, generation)
	}
	tx.Put(CallKey(c.First), row)
}

// PutAttempt records the request at p as the latest retry in c. The caller must then store c with PutCall.
func PutAttempt(tx *core.Tx, c *Call, p event.Position) {
	row := binary.AppendUvarint([]byte{Version}, uint64(c.First))
	tx.Put(CallKey(p), binary.AppendUvarint(row, uint64(c.Last)))
	c.Last = p
}

// GetCall returns the call to which the request at a position belongs, or nil. A call groups a request with its
// retries, which all share one response.
func GetCall(tx *core.Tx, attempt event.Position) (*Call, error) {
	if tx.Feature() < feature.Calls {
		return nil, nil
	}
	return readCall(tx.Get, attempt)
}

// ViewCall is like GetCall, but reads from a read-only view instead of a transaction.
func ViewCall(v *core.View, attempt event.Position) (*Call, error) {
	return readCall(GetterOf(v), attempt)
}

// GetterOf returns a function that reads the router's rows from a view.
func GetterOf(v *core.View) func(key []byte) ([]byte, error) {
	return func(key []byte) ([]byte, error) { return v.Get(Table, key) }
}

func readCall(get func(key []byte) ([]byte, error), attempt event.Position) (*Call, error) {
	row, err := get(CallKey(attempt))
	if row == nil || err != nil {
		return nil, err
	}
	r := wire.ReadRow(row)
	r.Version(Version)
	switch first := event.Position(r.Uvarint()); {
	case first >= attempt:
		r.Fail()
	case first != 0:
		return readCall(get, first)
	}
	c := &Call{
		First: attempt, Last: event.Position(r.Uvarint()), Answered: event.Position(r.Uvarint()), Response: event.Position(r.Uvarint()),
		Keep: int64(r.Uvarint()), Until: int64(r.Uvarint()), ClaimedBy: event.Position(r.Uvarint()), ClaimedAt: int64(r.Uvarint()),
		Owner: r.Byte(),
	}
	copy(c.Hash[:], r.Text())
	copy(c.Holder[:], r.Text())
	c.Index = string(r.Text())
	if r.More() {
		flags := r.Byte()
		c.HasEffects, c.SharesID = flags&callHasEffects != 0, flags&callSharesID != 0
	}
	for r.More() {
		c.Acted = append(c.Acted, r.Uvarint())
	}
	return c, r.Done(ErrCorrupt, "call")
}

// RecentAttempts is how many of a request's newest retries the leader checks for deliveries in progress.
const RecentAttempts = 100

// Attempts returns the positions of the request's retries, newest first, followed by its first attempt. The limit
// applies only to the retries.
func (c *Call) Attempts(get func(key []byte) ([]byte, error), limit int) (list []event.Position, _ error) {
	for p := c.Last; p != c.First && len(list) < limit; {
		list = append(list, p)
		row, err := get(CallKey(p))
		if err != nil {
			return nil, err
		}
		r := wire.ReadRow(row)
		r.Version(Version)
		first, previous := event.Position(r.Uvarint()), event.Position(r.Uvarint())
		if first != c.First || previous >= p {
			return nil, fmt.Errorf("%w: attempt %d of call %d", ErrCorrupt, p, c.First)
		}
		p = previous
	}
	return append(list, c.First), nil
}

// IsClosed reports whether handlers must get no more retries of the request, because the work could be done twice.
// There are two cases. Either an attempt already has a successful response, or a linked cluster took on a run's request
// so long ago that it would not recognize a retry.
func (c *Call) IsClosed(now int64) bool {
	return c.Response != 0 || c.Owner == OwnerRun && !c.Holder.IsZero() && now > c.ClaimedAt+c.Keep
}

// NoteClaim records which linked cluster has claimed an attempt of a request, so that retries go to the same cluster.
// It also stores c.
func (c *Call) NoteClaim(tx *core.Tx, attempt event.Position, holder event.Epoch) {
	c.Holder, c.ClaimedBy, c.ClaimedAt = holder, cmp.Or(c.ClaimedBy, attempt), max(tx.Now(), 0)
	if holder.IsZero() {
		c.ClaimedBy = 0
	}
	PutCall(tx, c)
}
