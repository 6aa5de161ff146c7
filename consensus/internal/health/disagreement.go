package health

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// DisagreementFile lists the nodes whose state differs from this node's state, so that the alarm survives a restart.
// The difference could not be detected again: the differing node has stopped, and the compared hashes are no longer
// kept.
const DisagreementFile = "differing.json"

// disagreement lists the nodes whose state differs from this node's state. For each node it keeps the last comparison
// of state hashes that showed the difference. A node stays listed, even if it has stopped, until a later hash matches
// or it leaves the cluster. Only Health.Run uses this type.
type disagreement struct {
	byMember map[raft.ServerID]vote
	saved    []byte // the content of DisagreementFile, or nil if that file does not exist
}

// loadDisagreement reads the saved list of nodes whose state differs from this node's state.
func (h *Health) loadDisagreement() (err error) {
	d, rows := &h.lastCheck.disagreement, map[raft.ServerID]VoteRow{}
	if d.saved, err = h.LoadNote(DisagreementFile, &rows); err != nil {
		return err
	}
	for id, row := range rows {
		d.put(id, vote{index: row.Index, members: row.Members})
	}
	return nil
}

// VoteRow is the stored form of one comparison of the nodes' state hashes. It has only the fields that the alarm shows.
type VoteRow struct {
	Index   uint64                     `json:"index"`
	Members map[uint64][]raft.ServerID `json:"members"` // the key is the state hash
}

// save writes the list of nodes with a differing state to DisagreementFile, if the list has changed. It removes the
// file if the list is empty.
func (d *disagreement) save(gens datadir.Directory) error {
	path := filepath.Join(gens.Dir, DisagreementFile)
	if len(d.byMember) == 0 {
		if d.saved == nil {
			return nil
		}
		d.saved = nil
		return store.Remove(gens.Seam, path)
	}
	rows := make(map[raft.ServerID]VoteRow, len(d.byMember))
	for id, v := range d.byMember {
		rows[id] = VoteRow{v.index, v.members}
	}
	data, err := json.Marshal(rows)
	if err != nil {
		return fmt.Errorf("encode whose state differs: %w", err)
	}
	if bytes.Equal(data, d.saved) {
		return nil
	}
	if err := store.WriteChecked(gens.Seam, path, data); err != nil {
		return fmt.Errorf("write whose state differs: %w", err)
	}
	d.saved = data
	return nil
}

func (d *disagreement) put(id raft.ServerID, v vote) {
	if d.byMember == nil {
		d.byMember = map[raft.ServerID]vote{}
	}
	d.byMember[id] = v
}

// update records which nodes have the same state hash as this node at one Raft index, and which nodes differ.
func (d *disagreement) update(own core.Checkpoint, v vote) {
	for hash, members := range v.members {
		for _, id := range members {
			last, differs := d.byMember[id]
			switch {
			case own.Index < last.index:
			case hash != own.Hash:
				if own.Index > last.index || v.count() > last.count() {
					d.put(id, v)
				}
			case differs && own.Index > last.index:
				delete(d.byMember, id)
			}
		}
	}
}

// latest drops the nodes that have left the cluster. It returns the newest comparison in which states differed, or nil.
func (d *disagreement) latest(servers []raft.Server) *vote {
	var latest *vote
	for id, v := range d.byMember {
		if !slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id }) {
			delete(d.byMember, id)
		} else if latest == nil || v.index > latest.index {
			latest = &v
		}
	}
	return latest
}
