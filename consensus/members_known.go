package consensus

import (
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// deadAfter is how long the leader must hear nothing from a member before it considers the member down.
const deadAfter = 2 * time.Second

// knownMembers has the cluster's members and any membership change in progress.
type knownMembers struct {
	servers  []raft.Server
	pending  *core.Change
	expected map[string]string
	removed  map[string]bool
}

func (ms *members) knownMembers() (knownMembers, error) {
	future := ms.env.Raft.Load().GetConfiguration()
	if err := future.Error(); err != nil {
		return knownMembers{}, fmt.Errorf("read configuration: %w", err)
	}
	k := knownMembers{servers: future.Configuration().Servers, removed: map[string]bool{}}
	v := ms.env.Core.View()
	defer v.Close()
	members, err := v.Members()
	if err != nil {
		return knownMembers{}, err
	}
	for _, m := range members {
		if m.Removed {
			k.removed[m.ServerID] = true
		}
	}
	if k.pending, err = v.PendingChange(); err != nil {
		return knownMembers{}, err
	}
	k.expected, err = v.Expectations()
	return k, err
}

// find returns the id of the member with the given name or server id.
func (k knownMembers) find(name string) (raft.ServerID, error) {
	var named []string
	for _, s := range k.servers {
		if string(s.ID) == name {
			return s.ID, nil
		}
		if datadir.NodeName(s.ID) == name {
			named = append(named, string(s.ID))
		}
	}
	switch len(named) {
	case 0:
		return "", event.Errorf(event.CodeNotFound, "the cluster has no member %q; 'edri cluster status' lists the members", name)
	case 1:
		return raft.ServerID(named[0]), nil
	}
	return "", event.Errorf(event.CodeInvalid, "%q is the name of several members; use one of these server ids: %s", name, strings.Join(named, ", "))
}

// joiner returns the id of the node that is joining or replacing a member and has no vote yet, or "".
func (k knownMembers) joiner() raft.ServerID {
	if k.pending == nil || k.suffrage(raft.ServerID(k.pending.New)) == raft.Voter {
		return ""
	}
	return raft.ServerID(k.pending.New)
}

// withJoiner returns k as if the joining node were in Raft's configuration already.
func (k knownMembers) withJoiner() knownMembers {
	if id := k.joiner(); id != "" {
		k.servers = append(k.without(id), raft.Server{ID: id, Suffrage: raft.Nonvoter})
	}
	return k
}

// gone returns the id of a removed server with the given name or server id, or "" if there is none.
func (k knownMembers) gone(name string) string {
	for id := range k.removed {
		if id == name || datadir.NodeName(raft.ServerID(id)) == name {
			return id
		}
	}
	return ""
}

const absent raft.ServerSuffrage = -1

func (k knownMembers) suffrage(id raft.ServerID) raft.ServerSuffrage {
	for _, s := range k.servers {
		if s.ID == id {
			return s.Suffrage
		}
	}
	return absent
}

func (k knownMembers) without(id raft.ServerID) []raft.Server {
	var rest []raft.Server
	for _, s := range k.servers {
		if s.ID != id {
			rest = append(rest, s)
		}
	}
	return rest
}

// with returns the list of servers as it would be if the given server were a voter.
func (k knownMembers) with(id raft.ServerID) []raft.Server {
	return append(k.without(id), raft.Server{ID: id, Suffrage: raft.Voter})
}

// losesQuorum checks whether a cluster of the given servers would have a quorum now. It returns "" if a majority of the
// voters answer. Otherwise it returns a message that names the silent voters.
func (ms *members) losesQuorum(servers []raft.Server) string {
	answering := 0
	var silent []string
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		if s.ID == ms.env.ServerID || time.Since(ms.peers.LastAck(s.ID)) < deadAfter {
			answering++
		} else {
			silent = append(silent, string(s.ID))
		}
	}
	if all := shared.CountVoters(servers); answering <= all/2 {
		return fmt.Sprintf("%d of %d voters answer, %s do not", answering, all, strings.Join(silent, ", "))
	}
	return ""
}
