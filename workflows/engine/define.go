package engine

import (
	"cmp"
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// maxAttributes is how many attributes a workflow may declare.
	maxAttributes    = 20
	defaultRetention = 7 * 24 * time.Hour
)

// attributeType is a WorkflowAttribute.Type of the schema.
type attributeType byte

const (
	typeString attributeType = 0
	typeNumber attributeType = 1
	typeBool   attributeType = 2
	typeTime   attributeType = 3
)

// definition is an edri.v1.DefineWorkflow, and the row of a workflow: version, then the
// message as it came.
type definition struct {
	name           []byte
	version        uint32
	description    []byte
	attributes     []attribute
	retentionAge   int64
	retentionCount uint64
	queue          queueOp // without a name: none
	keyAttribute   []byte

	queueField []byte // the message of queue; nil: it is absent
	wire       []byte
}

type attribute struct {
	name []byte
	typ  attributeType
}

func decodeDefinition(b []byte) (definition, error) {
	d := definition{wire: b}
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&d.name)
		case 2:
			f.SetUint32(&d.version)
		case 3:
			f.SetBytes(&d.description)
		case 4:
			if f.WantBytes() {
				a, err := decodeAttribute(f.Bytes)
				f.Fail(err)
				d.attributes = append(d.attributes, a)
			}
		case 5:
			f.SetInt64(&d.retentionAge)
		case 6:
			f.SetUint64(&d.retentionCount)
		case 7:
			d.queue.declare(&f)
			d.queueField = append([]byte{}, f.Bytes...)
		case 8:
			f.SetBytes(&d.keyAttribute)
		default:
			f.Unknown()
		}
	}
	return d, f.Err()
}

func decodeAttribute(b []byte) (attribute, error) {
	var a attribute
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&a.name)
		case 2:
			if f.Within(uint64(typeTime)) {
				a.typ = attributeType(f.Value)
			}
		default:
			f.Unknown()
		}
	}
	return a, f.Err()
}

// attribute returns the type of an attribute, false if the workflow has none of the name.
func (d *definition) attribute(name string) (attributeType, bool) {
	for _, a := range d.attributes {
		if string(a.name) == name {
			return a.typ, true
		}
	}
	return 0, false
}

// keep is how long an ended run is known.
func (d *definition) keep() int64 { return cmp.Or(d.retentionAge, int64(defaultRetention)) }

// define executes define_workflow.
func (x *execution) define(d definition) ([]byte, error) {
	have, found, err := readDefinition(x.tx, d.name)
	if err != nil {
		return nil, err
	}
	if found && have.version > d.version {
		return nil, event.Errorf(event.CodeExists, "workflow %s has version %d; %d is older", d.name, have.version, d.version)
	}
	var kept []byte
	switch {
	case len(d.queue.name) > 0:
		if _, err := x.permits.declared(&d.queue); err != nil {
			return nil, err
		}
	case d.queueField == nil && len(have.queue.name) > 0: // the worker may be older than queues
		kept = have.queue.name
		d.keepQueue(&have)
	}
	x.tx.Put(nameKey(kindDefinition, d.name), append([]byte{rowVersion}, d.wire...))
	n, err := readNewRuns(x.tx, d.name)
	if err != nil {
		return nil, err
	}
	if n.served != 0 && n.served < d.version {
		n.served = d.version // its worker is about to come
		putNewRuns(x.tx, &d, n)
	}
	x.tx.Note(noteVersions{typ: string(d.name), highest: d.version, newRuns: n})
	switch {
	case !found:
		err = audit(x.tx, "created", "workflow", string(d.name))
	case string(have.wire) != string(d.wire):
		err = audit(x.tx, "changed", "workflow", string(d.name))
	}
	return defined(d.version, kept), err
}

// keepQueue adds the queue of the definition before to d's message. It also adds the key's attribute, because
// a start with an undeclared attribute is refused.
func (d *definition) keepQueue(before *definition) {
	key := before.keyAttribute
	d.wire = wire.AppendBytes(wire.AppendMessage(clone(d.wire), 7, before.queueField), 8, key)
	if _, declared := d.attribute(string(key)); len(key) > 0 && !declared {
		typ, _ := before.attribute(string(key))
		d.wire = wire.AppendMessage(d.wire, 4, wire.AppendUint(wire.AppendBytes(nil, 1, key), 2, uint64(typ)))
	}
}

// readDefinition reads the definition of a workflow.
func readDefinition(tx *core.Tx, name []byte) (d definition, found bool, err error) {
	row, err := tx.Get(nameKey(kindDefinition, name))
	if row == nil || err != nil {
		return d, false, err
	}
	d, err = parseDefinition(append([]byte(nil), row...))
	return d, err == nil, err
}

func parseDefinition(row []byte) (definition, error) {
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	message := b.Rest()
	if err := b.Done(errRow, "workflow"); err != nil {
		return definition{}, err
	}
	d, err := decodeDefinition(message)
	if err != nil {
		err = errRow
	}
	return d, err
}

// endedCount returns how many ended runs of a workflow are known.
func endedCount(tx *core.Tx, typ []byte) (uint64, error) {
	row, err := tx.Get(nameKey(kindEndedCount, typ))
	if row == nil || err != nil {
		return 0, err
	}
	b := wire.ReadRow(row)
	n := b.BE8()
	return n, b.Done(errRow, "number of ended runs")
}

func putEndedCount(tx *core.Tx, typ []byte, n uint64) {
	key := nameKey(kindEndedCount, typ)
	if n == 0 {
		tx.Delete(key)
	} else {
		tx.Put(key, binary.BigEndian.AppendUint64(nil, n))
	}
}
