package kv

import (
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

func TestTheIDOfAnExpiryFollowsFromItsPut(t *testing.T) {
	t.Parallel()
	id := func(level uint32, putAt int64, laterPuts int) string {
		c := newCabinet(t)
		c.Apply(core.FeatureCommit(level, 0))
		c.now += putAt
		c.Must(putFor("default", "k", "v", time.Second))
		for range laterPuts {
			c.Must(put("default", "other", "v"))
		}
		c.pass(time.Minute)
		v := c.Core.View()
		defer v.Close()
		r, err := v.Journal().Get(v.Mark.Last)
		equal(t, "read", err, nil)
		e, err := event.DecodeEvent(r.Event)
		equal(t, "decode", err, nil)
		equal(t, "type", e.Type, typeExpired)
		return e.ID
	}
	const level = feature.ExpiryIDs
	equal(t, "same put", id(level, 0, 0) == id(level, 0, 1), true)
	equal(t, "another put with that revision", id(level, 0, 0) == id(level, 1000, 0), false)
	equal(t, "older level", id(level-1, 0, 0) == id(level-1, 0, 1), false)
}
