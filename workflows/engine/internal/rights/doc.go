// Package rights says which rights each workflow operation needs.
//
// A node asks for them where a commit enters. Apply calls MayMeet for the rights that only it can decide.
package rights
