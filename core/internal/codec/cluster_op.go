package codec

import "github.com/edri-io/edri/internal/format/wire"

// ClusterOp is a decoded operation that manages the cluster itself. The leader writes each such operation alone in a
// commit, without a client session. The table shows each operation's number, name and protobuf fields:
//
//	100 lead             1 server id, 2 epoch   a new leader's first command; the
//	                                            first ever gives the cluster its epoch
//	101 advertise        1 server id, 2 API URL, 3 raft address
//	102 expire_sessions  1 packed: id, stamp of last use, id, stamp, …
//	103 setting          1 name, 2 value, see core/settings.go
//	104 retain           2 first position, see core/retention.go
//	105 purge            1 stream, 2 first revision that stays, 3 position of the
//	                     last event that goes, see core/purge.go
//	106 feature          2 the cluster's feature level, see core/level.go
//	107 begin_change     1 change, see package members
//	108 end_change       1 server id that is out for good, 2 number, 3 why given up
//	109 expect           1 name of a node, 2 server id that it replaces
//	110 drop_streams     1 packed: names with their lengths, see core/own_streams.go
//	111 erase            1 event that says so; or 2 padding of Raft's log, see core/erase.go
//	112 set_rule         1 prefix of streams, 2 age, 3 prefix of types, see core/retention_rules.go
//	113 pass_rules       1 packed: prefix of streams and of types with their lengths,
//	                     age, position of the last event that goes, …
//	                     3 the types of these events, see core/deleted_types.go
//	114 archive_row      1 key, 2 row; an empty row deletes, see package archived
//	115 own_archive      1 the epochs that the cluster takes over, 16 bytes each
//
// In retain, purge and pass_rules, field 4 lists the readers that still needed the deleted events; see
// core/losses_notify.go.
type ClusterOp struct {
	Text  []byte // protobuf field 1, whose meaning depends on the operation
	Bytes []byte // field 2, if it is length-delimited
	Value uint64 // field 2, if it is a varint
	More  []byte // field 3, if it is length-delimited
	Other uint64 // field 3, if it is a varint

	Losses []byte // field 4: the readers that still needed the deleted events
}

// DecodeClusterOp reads the message of any operation in the table above.
func DecodeClusterOp(b []byte) (ClusterOp, error) {
	var o ClusterOp
	f := wire.Walk(b)
	for f.Next() && f.Once() {
		switch {
		case f.Number == 1 && !f.Varint:
			o.Text = f.Bytes
		case f.Number == 2 && f.Varint:
			o.Value = f.Value
		case f.Number == 2:
			o.Bytes = f.Bytes
		case f.Number == 3 && !f.Varint:
			o.More = f.Bytes
		case f.Number == 3 && f.Varint:
			o.Other = f.Value
		case f.Number == 4 && !f.Varint:
			o.Losses = f.Bytes
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
