package consensus

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// rosterFile keeps where the other members are reached beside the state that says
// so: a node whose state is damaged asks them for theirs, and the peers and seeds that
// it was started with may be gone by then. Like every address these are hints.
const rosterFile = "members.json"

// saveRoster writes where the members are reached, if that has changed. It is called
// by one goroutine.
func (ms *members) saveRoster(members map[string]core.Member) error {
	roster := []string{}
	for _, m := range members {
		if !m.Removed && m.RaftAddress != "" && m.ServerID != string(ms.serverID) {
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
	if err := store.WriteChecked(ms.gens.seam, filepath.Join(ms.gens.dir, rosterFile), data); err != nil {
		return fmt.Errorf("write members' addresses: %w", err)
	}
	ms.roster = roster
	return nil
}

// advertise takes over the addresses that the cluster knows, and commits this
// node's where they are others.
func (ms *members) advertise() {
	if ms.resyncing() {
		return // there is no state that could say
	}
	members, err := ms.rows()
	if err != nil {
		ms.logger.Error("members cannot be read", "error", err)
		return
	}
	ms.addresses.committed(slices.Collect(maps.Values(members)))
	if err := ms.saveRoster(members); err != nil {
		ms.fail(err)
		return
	}
	if leader, _ := ms.Leader(); leader == "" {
		return
	}
	if m := members[string(ms.serverID)]; m.Removed || m.APIURL == ms.apiURL && m.RaftAddress == ms.self.address {
		return
	}
	ms.writes.submitInternal(func(waiter uint64) []byte {
		return core.AdvertiseCommit(string(ms.serverID), ms.apiURL, ms.self.address, waiter)
	}, logRefusal(ms.logger, "advertise the addresses"))
}
