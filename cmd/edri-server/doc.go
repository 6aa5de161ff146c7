// Command edri-server is one node of an edri cluster.
//
//	edri-server dev      a cluster of one on this machine, to try things out
//	edri-server run      a node of a cluster
//	edri-server switch   a node of a cluster to which other clusters link
//
// Configuration, start and stop are in package server; here are the flags, the
// signals, the reports to systemd, and the tuning of the process: its garbage collector, threads and timers.
//
// # systemd
//
// A node reports that it is ready only when it has caught up. So a script that restarts one node after another does not
// go on while the cluster cannot spare a second node. That work grows with the data, so the unit has no time limit for
// the start. The unit has no watchdog, because a node exits by itself if its log hangs, and a busy node must not be
// killed. The packages start nothing, because a first start with the default settings would create a cluster of one.
//
// The program itself makes a crash end with SIGABRT. A variable in the unit would miss the units that operators write,
// and workers would inherit it. Process 1 of a container cannot signal itself, so a crash there exits with 2.
package main
