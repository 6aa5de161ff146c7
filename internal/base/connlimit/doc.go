// Package connlimit bounds the connections of a listener: in all, for each address, and by the
// files that the process has left (package oslimit). A connection over a limit is closed at once.
//
// An address may be a proxy with thousands of clients, so a low fixed limit for each address would
// break such a site. Instead, the last eighth of a listener's room is for addresses that have few
// connections. One address can take the rest, but cannot shut the others out.
package connlimit
