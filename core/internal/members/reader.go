package members

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// Reader reads members and their changes from a snapshot of the state.
type Reader struct {
	state            *store.View
	members, changes store.Table
}

// NewReader returns a reader of the given snapshot.
func NewReader(state *store.View, t *rows.Tables) Reader { return Reader{state, t.Members, t.Changes} }

// Members returns the rows of all servers, sorted by server id.
func (r *Reader) Members() ([]Member, error) {
	it := r.state.Scan(r.members, nil, nil, false)
	defer it.Close()
	var list []Member
	for it.Next() {
		m, err := DecodeMember(string(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, m)
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read members: %w", err)
	}
	return list, nil
}

// Member returns the row of a server. If there is no row, only ServerID is set.
func (r *Reader) Member(id string) (Member, error) {
	row, err := r.state.Get(r.members, []byte(id))
	if err != nil {
		return Member{}, fmt.Errorf("read member: %w", err)
	}
	return DecodeMember(id, row)
}

// PendingChange returns the membership change in progress, or nil.
func (r *Reader) PendingChange() (*Change, error) {
	row, err := r.state.Get(r.changes, pendingChangeKey)
	if err != nil {
		return nil, fmt.Errorf("read change: %w", err)
	}
	return decodeChangeRow(row)
}

// LastChange returns the number of the last membership change that ended, or 0. If that change was abandoned, reason
// says why.
func (r *Reader) LastChange() (number uint64, reason string, err error) {
	row, err := r.state.Get(r.changes, lastChangeKey)
	if err != nil {
		return 0, "", fmt.Errorf("read last change: %w", err)
	}
	f := wire.Walk(row)
	for f.Next() && f.Once() {
		switch {
		case f.Number == 1 && f.WantVarint():
			number = f.Value
		case f.Number == 2 && f.WantBytes():
			reason = string(f.Bytes)
		default:
			f.Unknown()
		}
	}
	return number, reason, f.Err()
}

// Expected returns the id of the server that the next node with the given name will replace, or "".
func (r *Reader) Expected(name string) (string, error) {
	row, err := r.state.Get(r.changes, []byte(expectPrefix+name))
	if err != nil {
		return "", fmt.Errorf("read expectation: %w", err)
	}
	return string(row), nil
}

// Expectations maps the name of each expected node to the id of the server that it will replace.
func (r *Reader) Expectations() (map[string]string, error) {
	it := r.state.Scan(r.changes, []byte(expectPrefix), rows.PrefixEnd(expectPrefix), false)
	defer it.Close()
	var found map[string]string
	for it.Next() {
		if found == nil {
			found = map[string]string{}
		}
		found[strings.TrimPrefix(string(it.Key()), expectPrefix)] = string(it.Value())
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read expectations: %w", err)
	}
	return found, nil
}
