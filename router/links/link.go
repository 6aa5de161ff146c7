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

// Link is the stored state of a link: its settings, and how far it has copied.
type Link struct {
	Name string
	// ID distinguishes the link from deleted links with the same name. The cluster that opens the connections assigns
	// it.
	ID uint64
	// Revision changes when the link is reconfigured, paused or resumed, and when a handshake is committed (see Join).
	// Copying events does not change it.
	Revision uint64
	Config   Config
	// Accepted is true if the other cluster opens the link's connections.
	Accepted bool
	// Actor is the principal that defined the link. If Accepted is true, it is the principal that the other cluster
	// authenticates as. It is empty for an anonymous caller.
	Actor string

	Paused bool
	Note   string
	// Resumed is set when an operator resumes the link. The next handshake may then succeed even if one of the clusters
	// was restored.
	Resumed bool
	// Epoch is the epoch that this cluster had when the link was created or resumed, or last committed a handshake.
	Epoch event.Epoch

	// Peer lists the epochs of the other cluster. It is empty before the first handshake.
	Peer       origin.Lineage
	PeerName   string
	PeerPaused bool

	// From is an encoded edri.v1.Start. It says where in the other cluster's journal the link starts to copy.
	From string
	// Cursor and Gap are positions in the other cluster's journal. This cluster has received the events up to Cursor.
	// Some events may have been deleted before the link could copy them. Such losses up to Gap have already been
	// reported, in edri.link.gap events.
	Cursor, Gap event.Position
	// Start and Held are positions in this cluster's journal. The link began to send after Start. The other cluster
	// last reported that it has received the events up to Held.
	Start, Held event.Position
	// Pin is the first position that the link protects from retention, or 0 if it protects no events.
	Pin event.Position
	// Ruled says how far the retention rules for single streams or types had deleted events when the link was created.
	// Their deletions up to this position do not count as losses of the link.
	Ruled event.Position
	// Stamp is an upper bound for the commit time of the other cluster's event at Cursor, or 0 if unknown. It helps to
	// detect that the other journal was rolled back.
	Stamp int64
	// Marks is the number of routes by which events have arrived over the link. For each route, the link stores one
	// position to detect duplicates; see duplicates.go.
	Marks uint64
	// Purged is the position of the newest purged event among the events that the link may send.
	Purged event.Position
	// Conflicts counts the incoming events that were skipped because another event here has their source and id.
	// Resuming the link resets the count.
	Conflicts uint64
	// PausedBy is the principal that paused the link. It is empty for an anonymous caller.
	PausedBy string
}

// Number returns a value that distinguishes the link from earlier links between the same two clusters, no matter which
// cluster created them.
func (l *Link) Number() uint64 {
	if l.Accepted {
		return ^l.ID
	}
	return l.ID
}

// Open reports whether events and requests may cross the link. The argument is this cluster's current epoch.
func (l *Link) Open(epoch event.Epoch) bool { return len(l.Peer) > 0 && !l.Paused && l.Epoch == epoch }

// Admits returns an error unless the principal may copy over the link. It takes the current epochs of this cluster and
// of the other cluster.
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

// parseLink decodes a stored link. The stored layout is: one version byte, then the fields as a protobuf message.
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

// getter reads a key from the table that stores the links. It reads from a transaction or from a read-only view.
type getter func(key []byte) ([]byte, error)

func in(v *core.View) getter {
	return func(key []byte) ([]byte, error) { return v.Get(machineName, key) }
}

// find returns the named link, or nil if there is none.
func (get getter) find(name string) (*Link, error) {
	row, err := get(linkKey(name))
	if row == nil || err != nil {
		return nil, err
	}
	return parseLink(row)
}

// link returns the named link, or a not_found error.
func (get getter) link(name string) (*Link, error) {
	l, err := get.find(name)
	if l == nil && err == nil {
		err = errMissing(name)
	}
	return l, err
}

// This method returns the link to the given cluster, or nil if there is none.
func (get getter) with(cluster event.Epoch) (*Link, error) {
	name, err := get(peerKey(cluster))
	if name == nil || err != nil {
		return nil, err
	}
	return get.find(string(name))
}

// Get returns the named link, or an *event.Error with the code not_found.
func Get(v *core.View, name string) (*Link, error) { return in(v).link(name) }

// With returns the link to the given cluster, or nil if there is none.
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
