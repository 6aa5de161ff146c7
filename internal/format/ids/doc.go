// Package ids has the recipes of effect ids and of the keys from which they are made.
//
// The recipes keep two promises:
//
//  1. The same work has the same id. The same work is the same cause with the same data.
//  2. Other work has another id, in every cluster and epoch.
//
// If the two conflict, the second wins: a repeat can be refunded, but nobody notices dropped work.
//
// Each recipe is a pure function, so apply may call it. A released recipe never changes, because
// systems outside edri remember its results.
package ids
