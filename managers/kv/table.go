package kv

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Leftovers: leftovers, Quotes: quotes, Ops: []core.Row{
		core.Op(ops.CreateBucket, "create_bucket", decodeCreateBucket, checkBucket, m.createBucket).Needs(definesBucket),
		core.Op(ops.UpdateBucket, "update_bucket", decodeUpdateBucket, checkBucket, m.updateBucket).Needs(definesBucket),
		core.Op(ops.DeleteBucket, "delete_bucket", decodeDeleteBucket, checkDeleteBucket, m.deleteBucket).
			Needs(func(name []byte) []core.Right { return definesBucket(bucketOp{name: name}) }),
		core.Op(ops.PutKey, "put_key", decodePut, m.checkPutKey, m.putKey).Prefetches(prefetchPut).
			Needs(func(o putOp) []core.Right { return []core.Right{on(core.Write, o.bucket, o.key)} }),
		core.Op(ops.DeleteKey, "delete_key", decodeDelete, checkDeleteKey, m.deleteKey).Prefetches(prefetchDelete).
			Needs(func(o deleteOp) []core.Right { return []core.Right{on(core.Write, o.bucket, o.key)} }),
		core.Op(ops.CompareKey, "compare_key", decodeCompare, m.checkCompareKey, compare).
			Needs(func(o compareOp) []core.Right { return []core.Right{on(core.Read, o.bucket, o.key)} }),
		core.Op(ops.KeyTransaction, "key_transaction", decodeTransact, m.checkTransact, m.transact).Weighs(parts).Needs(transacts),
	}}
}

func checkDeleteBucket(name []byte) error { return checkBucketName("name", name) }

func (m *Machine) checkPutKey(o putOp) error { return m.checkPut("", &o) }

func checkDeleteKey(o deleteOp) error { return checkPlace("", o.bucket, o.key) }

func (m *Machine) checkCompareKey(o compareOp) error { return m.checkCompare("", &o) }

func (m *Machine) putKey(tx *core.Tx, o putOp) ([]byte, error) {
	r, err := m.put(tx, o)
	return keyChanged(r), err
}

func (m *Machine) deleteKey(tx *core.Tx, o deleteOp) ([]byte, error) {
	r, err := m.delete(tx, o)
	return keyChanged(r), err
}

// on returns the right to do something to a key.
func on(verb core.Verb, bucket, key []byte) core.Right {
	return core.Right{Verb: verb, Object: core.Keys, Name: string(bucket) + "/" + string(key)}
}

// definesBucket returns the right to define all keys of a bucket.
func definesBucket(o bucketOp) []core.Right {
	return []core.Right{on(core.Define, o.name, []byte("*"))}
}

// transacts returns the rights for all parts of a transaction, whichever of them will be done.
func transacts(o transactOp) []core.Right {
	var rights []core.Right
	for _, c := range o.compare {
		rights = append(rights, on(core.Read, c.bucket, c.key))
	}
	for _, branch := range [][]keyOp{o.then, o.otherwise} {
		for _, k := range branch {
			switch k.op {
			case keyOpPut:
				rights = append(rights, on(core.Write, k.put.bucket, k.put.key))
			case keyOpDelete:
				rights = append(rights, on(core.Write, k.delete.bucket, k.delete.key))
			case keyOpGet:
				rights = append(rights, on(core.Read, k.get.bucket, k.get.key))
			}
		}
	}
	return rights
}
