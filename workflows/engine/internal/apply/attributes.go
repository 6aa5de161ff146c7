package apply

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

func exactNumbers(tx *core.Tx) bool { return tx.Feature() >= feature.ExactNumbers }

// changeAttributes executes the command set_attributes, which changes the search attributes of a run.
func changeAttributes(tx *core.Tx, r *rows.Run, text []byte) error {
	d, _, err := definitions.Read(tx, r.Type)
	if err != nil {
		return err
	}
	changes, err := d.ParseAttributes(text, exactNumbers(tx))
	if err != nil {
		return err
	}
	kept, err := rows.ReadDetails(tx, r.Number)
	if err != nil {
		return err
	}
	if kept.Attributes == nil {
		kept.Attributes = map[string]attr.Value{}
	}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if old, ok := kept.Attributes[name]; ok {
			tx.Delete(rows.IndexKey(name, old, r.Number))
			delete(kept.Attributes, name)
		}
		if v := changes[name]; v != nil {
			kept.Attributes[name] = v
			tx.Put(rows.IndexKey(name, v, r.Number), []byte{rows.Version})
		}
	}
	tx.Put(rows.NumberKey(rows.KindDetails, r.Number), kept.Append(nil))
	return nil
}
