package blobs

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/log"
)

// name is that of the state machine and its table.
const name = "blobs"

// Machine is the state machine of blobs.
type Machine struct {
	timers *timers.Table
	runs   Runs
}

// Runs has the machine's questions to the workflow engine.
type Runs struct {
	// Exists reports whether a run has the id.
	Exists func(tx *core.Tx, id string) (bool, error)
	// Origin returns the fields of the Claim for a put with the name.
	Origin func(tx *core.Tx, name string) (origin uint64, ancestors []string, err error)
}

// New returns the machine.
func New(t *timers.Table, runs Runs) *Machine {
	m := &Machine{timers: t, runs: runs}
	t.Register(m)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return name }

// StateMachine implements core.Machine.
func (m *Machine) StateMachine() core.StateMachine {
	define := func(number uint32, name string, apply func(*core.Tx, *op) error) *core.Operation[op] {
		return core.Op(number, name, decodeOp, nil, func(tx *core.Tx, o op) ([]byte, error) { return nil, apply(tx, &o) }).Since(feature.Blobs)
	}
	return core.StateMachine{
		Name: name,
		Ops: []core.Row{
			define(ops.BeginBlob, "begin_blob", m.begin),
			define(ops.WriteBlob, "write_blob", m.write),
			define(ops.FinishBlob, "finish_blob", m.finish).Spares(),
			define(ops.AbortBlob, "abort_blob", func(tx *core.Tx, o *op) error { return m.deleteKey(tx, uploadKey(o.Upload)) }).Spares(),
			define(ops.DeleteBlob, "delete_blob", m.deleteOrRelease).Spares(),
			define(ops.SetBlobQuota, "set_blob_quota", setQuota).Spares(),
		},
		// No rule deletes chunks, so the pin stops no rule.
		Needs:      func(*core.View, core.Pin, log.Query) (event.Position, error) { return 0, nil },
		Owner:      ownerOfPin,
		CheckLimit: checkLimit,
	}
}

func setQuota(tx *core.Tx, o *op) error {
	t, err := readTotals(tx)
	t.Quota = o.Size
	tx.Put([]byte(kindTotals), t.encode())
	return err
}

// recount replaces an entry's share of the totals. Either entry may be nil. It refuses growth beyond the quota.
func recount(tx *core.Tx, old, now *entry) error {
	t, err := readTotals(tx)
	if err != nil {
		return err
	}
	used := t.Bytes
	if old != nil {
		t.count(old, -1)
	}
	if now != nil {
		t.count(now, 1)
	}
	if t.Bytes > used && t.Bytes > t.Quota {
		return event.Errorf(event.CodeQuotaExceeded,
			"blobs use %d bytes, and %d more would exceed their quota of %d; delete blobs, or raise the quota with 'edri blob quota'", used, t.Bytes-used, t.Quota)
	}
	tx.Put([]byte(kindTotals), t.encode())
	return nil
}

// changeAges calls change, which adds or deletes a row of kindAge, and moves the pin to the oldest entry. There is only
// one pin, because each retention rule walks all pins.
func changeAges(tx *core.Tx, change func()) error {
	before, err := oldestFloor(tx)
	if err != nil {
		return err
	}
	change()
	after, err := oldestFloor(tx)
	if err != nil || after == before {
		return err
	}
	if before != 0 {
		tx.Unpin(before, nil)
	}
	if after == 0 {
		return nil
	}
	return tx.Pin(after, nil)
}

// oldestFloor returns 0 if there is no entry.
func oldestFloor(t table) (event.Position, error) {
	keys, err := keysUnder(t, kindAge, "", 1)
	if len(keys) == 0 {
		return 0, err
	}
	return event.Position(binary.BigEndian.Uint64([]byte(strings.TrimPrefix(keys[0], kindAge)))), err
}

func ownerOfPin(v *core.View, _ core.Pin) (core.Owner, error) {
	keys, err := keysUnder(viewTable{v}, kindAge, "", 1)
	if len(keys) == 0 {
		return core.Owner{}, err
	}
	oldest, err := v.Get(name, []byte(keys[0]))
	return core.Owner{Kind: "blob", Name: string(oldest), Read: core.Right{Verb: core.Read, Object: core.Blobs, Name: string(oldest) + "/"}}, err
}

// checkLimit refuses a limit of the whole journal that blobs would stop for ever.
func checkLimit(tx *core.Tx) error {
	t, err := readTotals(tx)
	if err != nil || t.lasting == 0 {
		return err
	}
	return event.Errorf(event.CodeInvalid,
		"the cluster has %s without a lifetime, which would stop a cluster-wide retention limit for ever; use retention rules for streams or types instead",
		plural.Count(int(t.lasting), "blob"))
}
