package timers

import "github.com/edri-io/edri/core"

// Each calls f with each timer of an owner, the earliest first, until f fails. The payload is valid during
// the call.
func Each(v *core.View, owner string, f func(t Timer, payload []byte) error) error {
	it := v.Scan(name, nil, nil, false)
	defer it.Close()
	for it.Next() {
		t, whose, payload, err := decodeRow(it.Key(), it.Value())
		if err == nil && whose == owner {
			err = f(t, payload)
		}
		if err != nil {
			return err
		}
	}
	return it.Err()
}

// Payload returns the payload of a timer, nil if the timer is gone. It is valid until the next change.
func (t *Table) Payload(tx *core.Tx, timer Timer) ([]byte, error) {
	row, err := tx.In(name).Get(timer.key())
	if row == nil || err != nil {
		return nil, err
	}
	_, _, payload, err := decodeRow(timer.key(), row)
	return payload, err
}
