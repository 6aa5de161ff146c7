package explain

import (
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/linkfields"
)

// LinkSettings says who is at both sides of a link, and what crosses it.
func LinkSettings(l client.Link) (facts Facts) {
	facts.add("dialled by", map[bool]string{false: "this side", true: "the other side"}[l.Accepted])
	facts.add("actor", l.Actor)
	facts.add("paused by", l.PausedBy)
	facts.add("this cluster", l.Cluster)
	facts.add("other cluster", l.Peer)
	facts.add("name there", l.PeerName)
	for _, f := range linkfields.Of(&l.Config) {
		facts.add(strings.ReplaceAll(f.Name, "-", " "), f.Text())
	}
	return facts
}
