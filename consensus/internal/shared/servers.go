package shared

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// ServersIn returns the ids of all servers that the state knows.
func ServersIn(v *core.View) ([]raft.ServerID, error) {
	_, configuration, err := v.Configuration()
	if err != nil {
		return nil, err
	}
	var ids []raft.ServerID
	if configuration != nil {
		servers, err := DecodeConfiguration(configuration)
		if err != nil {
			return nil, err
		}
		for _, s := range servers {
			ids = append(ids, s.ID)
		}
	}
	members, err := v.Members()
	for _, m := range members {
		ids = append(ids, raft.ServerID(m.ServerID))
	}
	return ids, err
}

// DecodeConfiguration decodes a Raft configuration. It turns the library's panic on bad input into an error.
func DecodeConfiguration(b []byte) (servers []raft.Server, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: configuration: %v", store.ErrCorrupt, r)
		}
	}()
	return raft.DecodeConfiguration(b).Servers, nil
}

// CountVoters returns how many of the servers vote.
func CountVoters(servers []raft.Server) int {
	count := 0
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			count++
		}
	}
	return count
}

// BoolOrder returns 1 for true and 0 for false, for sorting servers by a condition.
func BoolOrder(b bool) int {
	if b {
		return 1
	}
	return 0
}
