// Package limits has the limits of workflow runs that several of the engine's packages share.
//
// docs/reference/limits.md lists the limits that users meet. All nodes must refuse the same operations, so a change to a
// limit that apply checks needs a feature level.
package limits
