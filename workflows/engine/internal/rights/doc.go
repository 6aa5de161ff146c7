// Package rights says which rights each workflow operation needs.
//
// The node that receives a commit checks these rights. Apply calls MayMeet for the rights that depend on the latest
// state.
package rights
