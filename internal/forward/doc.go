// Package forward has the names on which the router and the connector agree to forward requests
// between clusters.
//
// The names of subscriptions and members cross links, so they never change. A member's name tells the
// router to which cluster the member takes requests. A subscription's name proves nothing, because a
// program may have any name: the subscriptions of links have a mark in their rows.
package forward

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/edri-io/edri/event"
)

const (
	askPrefix    = "edri.ask."
	answerPrefix = "edri.answer."
	memberPrefix = "cluster:"
)

// NoResponderType is the type of the response that says that no cluster has a handler for a request.
const NoResponderType = "edri.request.no_responder"

// Ask returns the name of the subscription whose requests a link takes to the other side.
func Ask(link string) string { return shorten(askPrefix + link) }

// Answer returns the name of the subscription whose requests other clusters answer.
func Answer(pattern string) string { return shorten(answerPrefix + pattern) }

// IsAsk reports whether the name has the form that Ask gives.
func IsAsk(subscription string) bool { return strings.HasPrefix(subscription, askPrefix) }

// IsSubscription reports whether the name has the form that Ask or Answer gives.
func IsSubscription(name string) bool { return IsAsk(name) || strings.HasPrefix(name, answerPrefix) }

// shorten ends a long name with its hash, so that the name of its dead-letter stream is valid too.
func shorten(name string) string {
	const most, hashBytes = event.MaxNameBytes - len("dead/"), 8
	if len(name) <= most {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s~%x", strings.ToValidUTF8(name[:most-2*hashBytes-1], ""), sum[:hashBytes])
}

// Member returns the name of a node's member that takes requests to a cluster.
func Member(cluster event.Epoch, node string) string {
	return memberPrefix + cluster.String() + " " + node
}

// ClusterOf returns the cluster in a name that Member made, else zero.
func ClusterOf(member string) event.Epoch {
	rest, ok := strings.CutPrefix(member, memberPrefix)
	id, _, _ := strings.Cut(rest, " ")
	cluster, err := event.ParseEpoch(id)
	if !ok || err != nil {
		return event.Epoch{}
	}
	return cluster
}
