package core

import (
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
)

// Configuration is Raft's configuration of the cluster, in Raft's own bytes.
type Configuration []byte

// DecodeRow decodes a raw row of the state file, for tools that inspect the file without opening a State. It returns a
// Member, Meta or Configuration, or nil for any other kind of row.
func DecodeRow(table string, key, value []byte) (any, error) {
	switch {
	case table == rows.TableMembers:
		return decoded(members.DecodeMember(string(key), value))
	case table != rows.TableMeta:
	case string(key) == string(rows.MetaKey):
		return decoded(rows.DecodeMeta(value))
	case string(key) == string(rows.ConfigurationKey):
		_, configuration, err := rows.DecodeConfiguration(value)
		return decoded(Configuration(configuration), err)
	}
	return nil, nil
}

func decoded[T any](row T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return row, nil
}
