// Command edri-server is one node of an edri cluster.
//
//	edri-server dev      a cluster of one on this machine, to try things out
//	edri-server run      a node of a cluster
//	edri-server switch   a node of a cluster to which other clusters link
//
// Configuration, start and stop are in package server; here are the flags, the
// signals, the reports to systemd, and the tuning of the process: its garbage collector, threads and timers.
package main
