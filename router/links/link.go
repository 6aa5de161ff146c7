package links

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

const (
	kindLink   = 'l'
	kindMark   = 'm'
	kindPeer   = 'p'
	rowVersion = 1

	maxLinks     = 2000
	maxNameBytes = 64
)

// Link is the row of a link.
type Link struct {
	Name string
	// ID is the link's incarnation at the dialling side.
	ID uint64
	// Revision changes when the link is reconfigured, paused, resumed or joined, but not when it copies events.
	Revision uint64
	Config   Config
	// Accepted says that the other side dials.
	Accepted bool
	// Actor is the link's maker, or the principal as whom the other side calls. Empty: anonymous.
	Actor string

	Paused bool
	Note   string
	// Resumed allows the next join to continue even if an epoch has changed.
	Resumed bool
	// Epoch is this side's epoch in which the link was made, resumed or joined.
	Epoch event.Epoch

	// Peer is the other side's lineage, empty before the first contact.
	Peer       origin.Lineage
	PeerName   string
	PeerPaused bool

	// From is the edri.v1.Start for the other side's journal.
	From string
	// Cursor and Gap are positions in the other side's journal. Events have been received up to Cursor, and losses
	// have been reported up to Gap.
	Cursor, Gap event.Position
	// Start is the initial value of the other side's cursor. Held is the last value that the other side reported.
	Start, Held event.Position
	// Pin is the first position that the link keeps from retention; 0: none.
	Pin event.Position
	// Ruled is the position up to which retention rules had deleted events before the link was created.
	Ruled event.Position
	// Stamp is at least the stamp of the other side's event at Cursor; 0: not known.
	Stamp int64
	// Marks counts the link's mark rows, which detect duplicate copies; see marks.go.
	Marks uint64
	// Purged is the position of the last event that the link may send and that a purge has deleted.
	Purged event.Position
	// Conflicts counts the copies that were skipped for a conflict since the link was last resumed.
	Conflicts uint64
	// PausedBy is the principal that paused the link. It is empty for an anonymous caller.
	PausedBy string
}

// Number distinguishes the link from earlier links between the two clusters, whichever side dialled them.
func (l *Link) Number() uint64 {
	if l.Accepted {
		return ^l.ID
	}
	return l.ID
}

// Open reports whether events and requests may cross the link in an epoch of this side.
func (l *Link) Open(epoch event.Epoch) bool { return len(l.Peer) > 0 && !l.Paused && l.Epoch == epoch }

// Admits returns an error unless the principal may copy over the link. own and peer are the current epochs of the two
// sides.
func (l *Link) Admits(principal string, own, peer event.Epoch) error {
	switch {
	case l.Actor != principal && (l.Actor != "" || !l.Accepted):
		return errActor(l)
	case l.Paused:
		return errPaused(l)
	case l.Epoch != own || l.Peer.Current() != peer || peer.IsZero():
		return errEpoch(l)
	}
	return nil
}

func errActor(l *Link) error {
	return event.Errorf(event.CodeDenied, "link %q belongs to another principal; resume it at the accepting side to let a new one take it", l.Name)
}

func errPaused(l *Link) error {
	return event.Errorf(event.CodeUnavailable, "link %q is paused", l.Name)
}

func errEpoch(l *Link) error {
	return event.Errorf(event.CodeEpochChanged, "link %q was joined in other epochs: a side was restored, or a restored copy has taken the link", l.Name)
}

func errMissing(name string) error {
	return event.Errorf(event.CodeNotFound, "link %q does not exist", name)
}

// CheckName returns an error if name is not a valid link name.
func CheckName(name string) error {
	odd := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '.' || r == '_' || r == '-')
	}
	if name == "" || len(name) > maxNameBytes || strings.ContainsFunc(name, odd) {
		return event.Errorf(event.CodeInvalid, "link %.80q: a name has 1 to %d letters, digits, '.', '_' and '-'", name, maxNameBytes)
	}
	return nil
}

func (l *Link) fields() []any {
	return []any{
		&l.Name, &l.ID, &l.Revision, &l.Config, &l.Accepted, &l.Actor, &l.Paused, &l.Note, &l.Resumed, &l.Epoch,
		&l.Peer, &l.PeerName, &l.PeerPaused, &l.From, &l.Cursor, &l.Gap, &l.Start, &l.Held, &l.Pin, &l.Ruled,
		&l.Stamp, &l.Marks, &l.Purged, &l.Conflicts, &l.PausedBy,
	}
}

func linkKey(name string) []byte { return append([]byte{kindLink}, name...) }

func peerKey(cluster event.Epoch) []byte { return append([]byte{kindPeer}, cluster[:]...) }

// parseLink reads a row: 1 version | fields.
func parseLink(row []byte) (*Link, error) {
	l := new(Link)
	if len(row) == 0 || row[0] != rowVersion {
		return nil, fmt.Errorf("%w: version of a link's row", store.ErrCorrupt)
	}
	if err := decode(row[1:], l.fields()...); err != nil {
		return nil, fmt.Errorf("%w: row of a link: %v", store.ErrCorrupt, err)
	}
	return l, nil
}

func put(tx *core.Tx, l *Link) { tx.Put(linkKey(l.Name), encode([]byte{rowVersion}, l.fields()...)) }

// getter reads the machine's table, in a transaction or a view.
type getter func(key []byte) ([]byte, error)

func in(v *core.View) getter {
	return func(key []byte) ([]byte, error) { return v.Get(machineName, key) }
}

// find returns a link, nil if there is none.
func (get getter) find(name string) (*Link, error) {
	row, err := get(linkKey(name))
	if row == nil || err != nil {
		return nil, err
	}
	return parseLink(row)
}

// link returns a link, or not_found.
func (get getter) link(name string) (*Link, error) {
	l, err := get.find(name)
	if l == nil && err == nil {
		err = errMissing(name)
	}
	return l, err
}

// with returns the link with a cluster, nil if there is none.
func (get getter) with(cluster event.Epoch) (*Link, error) {
	name, err := get(peerKey(cluster))
	if name == nil || err != nil {
		return nil, err
	}
	return get.find(string(name))
}

// Get returns a link, or *event.Error not_found.
func Get(v *core.View, name string) (*Link, error) { return in(v).link(name) }

// With returns the link with another cluster, nil if there is none.
func With(v *core.View, cluster event.Epoch) (*Link, error) { return in(v).with(cluster) }

// All returns the links in the order of their names.
func All(v *core.View) (list []*Link, err error) {
	it := v.Scan(machineName, []byte{kindLink}, []byte{kindLink + 1}, false)
	defer it.Close()
	for it.Next() {
		l, err := parseLink(it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, it.Err()
}
