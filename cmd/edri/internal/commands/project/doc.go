// Package project is the command `edri new`, which writes a project from examples/starter.
//
// No packages of edri are published, and the name belongs to strangers in public registries. So a manifest never
// names the SDK without an address: a checkout, a git URL, or a file of make dist.
package project
