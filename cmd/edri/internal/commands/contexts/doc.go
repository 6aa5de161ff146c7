// Package contexts implements `edri context`, which saves servers and credentials under a name.
package contexts
