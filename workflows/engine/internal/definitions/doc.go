// Package definitions reads the stored definitions of workflows, and chooses the version for a start.
//
// Package apply writes the definitions.
package definitions
