package core

// Configuration is Raft's configuration of the cluster, in Raft's own bytes.
type Configuration []byte

// DecodeRow decodes a raw row of the state file, for tools that inspect the file without opening a State. It returns a
// Member, Meta or Configuration, or nil for any other kind of row.
func DecodeRow(table string, key, value []byte) (any, error) {
	switch {
	case table == tableMembers:
		return decoded(decodeMember(string(key), value))
	case table != tableMeta:
	case string(key) == string(metaKey):
		return decoded(decodeMeta(value))
	case string(key) == string(configurationKey):
		_, configuration, err := decodeConfiguration(value)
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
