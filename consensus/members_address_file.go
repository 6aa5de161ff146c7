package consensus

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// rosterFile keeps a copy of the other members' addresses outside the state. A node whose state is damaged needs them
// to fetch a new state, because its configured peers and seeds may no longer exist. Like all stored addresses, they are
// only hints.
const rosterFile = "members.json"

// saveRoster writes the cluster members' addresses to rosterFile if they have changed. Only one goroutine calls it.
func (ms *members) saveRoster(members map[string]core.Member) error {
	roster := []string{}
	for _, m := range members {
		if !m.Removed && m.RaftAddress != "" && m.ServerID != string(ms.env.ServerID) {
			roster = append(roster, m.RaftAddress)
		}
	}
	slices.Sort(roster)
	if slices.Equal(roster, ms.roster) {
		return nil
	}
	data, err := json.Marshal(roster)
	if err != nil {
		return fmt.Errorf("encode members' addresses: %w", err)
	}
	if err := store.WriteChecked(ms.env.Data.Seam, filepath.Join(ms.env.Data.Dir, rosterFile), data); err != nil {
		return fmt.Errorf("write members' addresses: %w", err)
	}
	ms.roster = roster
	return nil
}

// advertise loads the members' addresses from the state. It commits this node's addresses if the state has different
// values.
func (ms *members) advertise() {
	if ms.resyncing() {
		return // the state is an empty placeholder until the damaged state is replaced
	}
	members, err := ms.rows()
	if err != nil {
		ms.env.Logger.Error("members cannot be read", "error", err)
		return
	}
	ms.addresses.committed(slices.Collect(maps.Values(members)))
	if err := ms.saveRoster(members); err != nil {
		ms.env.Fail(err)
		return
	}
	if leader, _ := ms.env.Leader(); leader == "" {
		return
	}
	m := members[string(ms.env.ServerID)]
	if m.Removed || m.APIURL == ms.env.APIURL && m.RaftAddress == ms.self.address || ms.yieldAddress(m.RaftAddress) {
		return
	}
	ms.writes.submitInternal(func(waiter uint64) []byte {
		return core.AdvertiseCommit(string(ms.env.ServerID), ms.env.APIURL, ms.self.address, waiter)
	}, shared.LogRefusal(ms.env.Logger, "advertise the addresses"))
}
