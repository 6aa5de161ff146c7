// Package effect has the changes that a handler or a step commits together with its result.
//
// Users know these types by their aliases in package managers.
package effect
