// Package hosted has settlements that only the members within a node make, and tells such members when they have joined.
//
// They are values of managers.Settlement with verbs that package managers does not offer, so that
// they are no part of its promise to users. client.Consume carries them out; other clusters do not.
package hosted
