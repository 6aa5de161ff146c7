package leader

import (
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/rows"
)

func TestTheEffectIDOfAnExpiryFollowsFromItsHashedID(t *testing.T) {
	v := newStage(t).View()
	defer v.Close()
	keys, err := effectid.NewKeys(v)
	if err != nil {
		t.Fatal(err)
	}
	key := func(id string, p event.Position) string {
		got, err := keys.Of(v, rows.Recipe{Form: rows.FormHashed}, &log.Record{Position: p}, &event.Header{Type: []byte("edri.kv.expired"), ID: []byte(id)})
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	a, b := ids.Hash{1}.String(), ids.Hash{2}.String()
	if key(a, 1) != key(a, 2) || key(a, 1) == key(b, 1) {
		t.Error("the effect id does not follow from the hashed id alone")
	}
	if key("7-00", 1) == key("7-00", 2) {
		t.Error("the effect id of an expiry from an older level does not follow from its position")
	}
}
