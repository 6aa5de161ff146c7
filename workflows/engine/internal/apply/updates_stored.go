package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// countUpdates counts the updates of a run whose row does not say how many there are.
func countUpdates(tx *core.Tx, r *rows.Run) error {
	lo, hi := rows.PairsOf(rows.KindUpdate, r.Number)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		u, err := rows.ParseUpdate(it.Value())
		if err != nil {
			return err
		}
		r.Updates++
		r.Answers += u.Size()
	}
	return it.Err()
}
