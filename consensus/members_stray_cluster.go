package consensus

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/store"
)

// strayFile marks the data directory of a cluster that was created by mistake. Without the mark, the node would accept
// writes after each restart, until a member of the real cluster calls it again.
const strayFile = "stray.json"

// stray is the content of strayFile.
type stray struct {
	Caller string `json:"caller"` // the member of the real cluster that has called
	Member string `json:"member"` // the server id that the caller expected at this node's address
}

// detectEmptiedDisk stops this node if it has lost its data and created a second cluster. In that case, the caller's
// cluster has a member with this node's name and address, but with another id.
//
// This happens if a cluster began with one node, and that node's disk is emptied later. The node knows nothing of the
// members that joined, so it creates a new cluster. These members still call its address.
//
// Introduce skips this check if the caller was removed from the cluster. After a restore, for example, the members of
// the original cluster count as removed.
func (ms *members) detectEmptiedDisk(caller Introduction) {
	if caller.knows(ms.env.ServerID) {
		return
	}
	for _, m := range caller.Members {
		if datadir.NodeName(raft.ServerID(m.ServerID)) != ms.self.name || m.Address != ms.self.address {
			continue
		}
		if ms.startsAlone.Load() { // the data directory has no cluster yet, so it needs no mark
			ms.env.FailWith(ExitError, fmt.Errorf("%w: %s knows %s at this address, but this node has no data. "+
				"Run 'edri cluster replace %s', and start this node with --join and the API URL of another node",
				ErrForeignDisk, caller.ServerID, m.ServerID, ms.self.name))
		} else if ms.isSoleMember() {
			ms.strayOnce.Do(func() { ms.stopAsStray(stray{Caller: caller.ServerID, Member: m.ServerID}) })
		}
	}
}

// isSoleMember reports whether this node is a cluster of one.
func (ms *members) isSoleMember() bool {
	r := ms.env.Raft.Load()
	return r != nil && len(r.GetConfiguration().Configuration().Servers) == 1 && ms.env.Votes()
}

// stopAsStray marks the data directory, and stops the node.
func (ms *members) stopAsStray(s stray) {
	data, err := json.Marshal(s)
	if err == nil {
		err = store.WriteChecked(ms.env.Data.Seam, filepath.Join(ms.env.Data.Dir, strayFile), data)
	}
	ms.env.FailWith(ExitError, errors.Join(ms.strayError(s), err))
}

// refuseStray returns an error if stopAsStray has marked the data directory.
func (ms *members) refuseStray() error {
	var s stray
	if text, err := ms.env.LoadNote(strayFile, &s); err != nil || text == nil {
		return err
	}
	return ms.strayError(s)
}

func (ms *members) strayError(s stray) error {
	return fmt.Errorf("%w: %s knows %s at this address, but this node is %s, with an emptied disk and a cluster of its own. "+
		"Any write that this node has accepted is missing from the real cluster. Move the data directory aside, "+
		"run 'edri cluster replace %s', and start this node with --join and the API URL of another node. "+
		"To read those writes, or to keep this second cluster, delete %s from the old directory, and start it on other addresses",
		ErrForeignDisk, s.Caller, s.Member, ms.env.ServerID, ms.self.name, strayFile)
}

// refuseLonePeer returns an error if this node is one of several members, but would create a second cluster after losing
// its disk. A node with such settings refuses to add members, so only an edit or an earlier release leads here.
func (ms *members) refuseLonePeer() error {
	if !ms.self.staysAlone || len(ms.env.Raft.Load().GetConfiguration().Configuration().Servers) < 2 {
		return nil
	}
	return errors.New("the setting 'peers' names only this node, but its cluster has more members, so the node would create a second " +
		"cluster if it lost its disk; replace 'peers' with 'join' and the API URLs of the other nodes")
}
