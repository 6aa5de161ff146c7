// Package rights says which rights each workflow operation needs.
//
// A right is a permission. The node that receives a commit checks these permissions. The state machine calls MayMeet
// for the permissions that depend on the latest state.
package rights
