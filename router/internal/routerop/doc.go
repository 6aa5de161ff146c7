// Package routerop encodes, decodes and checks the router's operations. It reads no state. The Raft log stores these
// encodings, so a released encoding never changes.
package routerop
