package deliveries

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// linkPrefix begins the names of all subscriptions of links; see package forward.
const linkPrefix = "edri.a"

// keepFormer stores what a subscription has selected, before it is deleted or gets another filter. Its handler may have
// begun a request that a link has not looked at yet. The leader must not forward that request, because another cluster
// would give it another effect id. A link that is made later gets no earlier requests.
func (m *Machine) keepFormer(tx *core.Tx, s *rows.Subscription) error {
	if tx.Feature() < feature.SharedRequestIDs || s.Linked {
		return nil
	}
	it := tx.Scan(rows.SubscriptionKey(linkPrefix), rows.SubscriptionKey(linkPrefix+"\xff"), false)
	hasLinks := it.Next()
	err := it.Err()
	it.Close()
	if !hasLinks || err != nil {
		return err
	}
	former := rows.Former{Meaning: s.Meaning}
	const filter, stream, streamPrefix, where = 1, 15, 16, 18 // the target is left out, because it can hold secrets
	for f := wire.Walk(s.Config); f.Next(); {
		switch f.Number {
		case filter, stream, streamPrefix, where:
			former.Config = f.Append(former.Config)
		}
	}
	m.timers.Set(tx, m.owner, max(tx.Now(), 0)+int64(routerop.MaxTimeout), rows.PutFormer(tx, former))
	return nil
}
