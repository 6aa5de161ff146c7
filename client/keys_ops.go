package client

import (
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/managers"
)

// NoTTL means that a key never expires, even if its bucket has a TTL.
const NoTTL = managers.NoTTL

// PutOptions are the optional settings of a put.
type PutOptions struct {
	// ContentType is a media type, or empty if there is none.
	ContentType string
	// TTL is the key's time to live. 0 means the bucket's TTL, and NoTTL means that the key never expires.
	TTL time.Duration
	// Expected, if not nil, is the revision that the key must have; 0 means that it must not exist.
	Expected *event.Position
}

// DeleteOptions are the optional settings of a delete.
type DeleteOptions struct {
	// Expected, if not nil, is the revision that the key must have.
	Expected *event.Position
	// Purge deletes the key's history too.
	Purge bool
}

// KeyChanged is the result of a put or a delete.
type KeyChanged struct {
	// Revision is the revision of the change. It is 0 if the key to delete did not exist.
	Revision event.Position
	// Previous is the key's revision before the change; 0 means that the key did not exist.
	Previous event.Position
}

// PutKeyOp returns the operation that sets a key. Operations on keys can be part of any commit,
// together with appends.
func PutKeyOp(bucket, key string, value []byte, o PutOptions) Op {
	return keyOp(ops.PutKey, putMessage(bucket, key, value, o))
}

func putMessage(bucket, key string, value []byte, o PutOptions) *edriv1.PutKey {
	return runwire.PutKey(&managers.KeyChange{
		Bucket: bucket, Key: key, Value: value, ContentType: o.ContentType, TTL: o.TTL, Expected: o.Expected,
	})
}

// DeleteKeyOp returns the operation that deletes a key.
func DeleteKeyOp(bucket, key string, o DeleteOptions) Op {
	return keyOp(ops.DeleteKey, deleteMessage(bucket, key, o))
}

func deleteMessage(bucket, key string, o DeleteOptions) *edriv1.DeleteKey {
	return &edriv1.DeleteKey{Bucket: bucket, Key: key, Revision: (*uint64)(o.Expected), Purge: o.Purge}
}

// KeyCondition is a condition on a key, which a commit or a transaction can check.
type KeyCondition struct{ message *edriv1.CompareKey }

// KeyAt returns the condition that the key has the given revision. Revision 0 requires that the key does not exist.
func KeyAt(bucket, key string, revision event.Position) KeyCondition {
	return KeyCondition{&edriv1.CompareKey{Bucket: bucket, Key: key, Condition: &edriv1.CompareKey_Revision{Revision: uint64(revision)}}}
}

// KeyExists returns the condition that the key exists. Pass false to require that the key does not exist.
func KeyExists(bucket, key string, exists bool) KeyCondition {
	return KeyCondition{&edriv1.CompareKey{Bucket: bucket, Key: key, Condition: &edriv1.CompareKey_Exists{Exists: exists}}}
}

// KeyHas returns the condition that the key has the given value.
func KeyHas(bucket, key string, value []byte) KeyCondition {
	return KeyCondition{&edriv1.CompareKey{Bucket: bucket, Key: key, Condition: &edriv1.CompareKey_Value{Value: value}}}
}

// CompareKeyOp returns the operation that makes its commit fail with revision_conflict if
// the condition does not hold.
func CompareKeyOp(c KeyCondition) Op { return keyOp(ops.CompareKey, c.message) }

// KeyTxn is a transaction on keys. If all conditions in the field If are true, the cluster executes the operations in
// the field Then. If not, it executes the operations in the field Otherwise.
type KeyTxn struct {
	If              []KeyCondition
	Then, Otherwise []KeyStep
}

// KeyStep is an operation of a transaction.
type KeyStep struct{ message *edriv1.KeyOp }

// PutKey sets a key in a transaction.
func PutKey(bucket, key string, value []byte, o PutOptions) KeyStep {
	return KeyStep{&edriv1.KeyOp{Op: &edriv1.KeyOp_Put{Put: putMessage(bucket, key, value, o)}}}
}

// DeleteKey deletes a key in a transaction.
func DeleteKey(bucket, key string, o DeleteOptions) KeyStep {
	return KeyStep{&edriv1.KeyOp{Op: &edriv1.KeyOp_Delete{Delete: deleteMessage(bucket, key, o)}}}
}

// GetKey reads a key in a transaction. One transaction can read at most 64 KiB of values.
func GetKey(bucket, key string) KeyStep {
	return KeyStep{&edriv1.KeyOp{Op: &edriv1.KeyOp_Get{Get: &edriv1.GetKey{Bucket: bucket, Key: key}}}}
}

// KeyTxnResult is the result of a transaction.
type KeyTxnResult struct {
	// Succeeded is true if all conditions were true, so that the operations in KeyTxn.Then were executed.
	Succeeded bool
	// Steps has one entry for each step that was done, in order.
	Steps []KeyStepResult
}

// KeyStepResult is the result of one step: KeyChanged for a put or delete, Entry for a get. Entry
// is nil if the get found no key.
type KeyStepResult struct {
	KeyChanged
	Entry *KeyEntry
}

// KeyTxnOp returns the operation for a transaction.
func KeyTxnOp(t KeyTxn) Op { return keyOp(ops.KeyTransaction, keyTxnMessage(t)) }

func keyTxnMessage(t KeyTxn) *edriv1.KeyTransaction {
	m := &edriv1.KeyTransaction{}
	for _, c := range t.If {
		m.Compare = append(m.Compare, c.message)
	}
	for _, s := range t.Then {
		m.Then = append(m.Then, s.message)
	}
	for _, s := range t.Otherwise {
		m.Otherwise = append(m.Otherwise, s.message)
	}
	return m
}

// newKeyTxn converts a transaction from protobuf. It is the inverse of keyTxnMessage.
func newKeyTxn(m *edriv1.KeyTransaction) *KeyTxn {
	t := &KeyTxn{}
	for _, c := range m.GetCompare() {
		t.If = append(t.If, KeyCondition{c})
	}
	for _, s := range m.GetThen() {
		t.Then = append(t.Then, KeyStep{s})
	}
	for _, s := range m.GetOtherwise() {
		t.Otherwise = append(t.Otherwise, KeyStep{s})
	}
	return t
}

func keyOp(number int32, m proto.Message) Op {
	encoded, err := runwire.EncodeOp(number, m)
	return Op{encoded: encoded, err: err}
}

// newKeyTxnResult decodes an edri.v1.KeyTransactionDone.
func newKeyTxnResult(b []byte) (*KeyTxnResult, error) {
	m := &edriv1.KeyTransactionDone{}
	if err := proto.Unmarshal(b, m); err != nil {
		return nil, event.Errorf(event.CodeInternal, "decode the result of a transaction: %v", err)
	}
	result := &KeyTxnResult{Succeeded: m.Succeeded, Steps: make([]KeyStepResult, len(m.Results))}
	for i, r := range m.Results {
		if c := r.GetChanged(); c != nil {
			result.Steps[i].KeyChanged = KeyChanged{event.Position(c.Revision), event.Position(c.Previous)}
		}
		if e := r.GetEntry(); e != nil {
			entry := newKeyEntry(e)
			result.Steps[i].Entry = &entry
		}
	}
	return result, nil
}

// String returns the condition as readable text, such as `orders/7 exists`.
func (c KeyCondition) String() string {
	m := c.message
	key := m.GetBucket() + "/" + m.GetKey()
	switch condition := m.GetCondition().(type) {
	case *edriv1.CompareKey_Revision:
		return fmt.Sprintf("%s at revision %d", key, condition.Revision)
	case *edriv1.CompareKey_Exists:
		if condition.Exists {
			return key + " exists"
		}
		return key + " does not exist"
	case *edriv1.CompareKey_Value:
		return key + " is " + strconv.Quote(string(condition.Value))
	}
	return key
}

// String returns the step as readable text, such as `put orders/7`.
func (s KeyStep) String() string {
	key := func(bucket, key string, revision *uint64) string {
		if revision != nil {
			return fmt.Sprintf("%s/%s at revision %d", bucket, key, *revision)
		}
		return bucket + "/" + key
	}
	switch op := s.message.GetOp().(type) {
	case *edriv1.KeyOp_Put:
		put := "put " + key(op.Put.Bucket, op.Put.Key, op.Put.Revision)
		if ttl := op.Put.GetTtl(); ttl > 0 {
			put += " with TTL " + event.FormatDays(time.Duration(ttl))
		}
		return put
	case *edriv1.KeyOp_Delete:
		return "delete " + key(op.Delete.Bucket, op.Delete.Key, op.Delete.Revision)
	case *edriv1.KeyOp_Get:
		return "get " + key(op.Get.Bucket, op.Get.Key, nil)
	}
	return "nothing"
}
