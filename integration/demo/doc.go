// Command demo shows that edri keeps its promises, with real processes: it starts three
// nodes on the loopback interface in a temporary folder, imports the sample events through
// the command line, kills the leader half way, goes on, restarts it, kills all three
// nodes, restarts them, and then reads the whole history back from each. It deletes all three disks,
// restores the cluster from its archive, and reads the history again. It asks one question in SQL. Then it has
// examples/orders fulfil orders of several kinds, kills the leader between two steps, and
// a worker, and checks the outcome of each order. Next, customers order at the web
// application of examples/shop while the leader and a gateway are killed. At last two
// sites lose their switch for a while. make demo runs it. With -keep, the cluster then
// stays up under a live load, and the console opens over it until an interrupt.
//
//	demo -bin ./bin -events examples/events.ndjson -site examples/shop [-keep]
//
// Its exit status is 0 only if nothing acknowledged is lost, nothing is there
// twice, and all three histories are equal; and each order ended as it had to, with
// each of its effects once; and each form with its key placed one order; and each site has
// the events of the other, once and in order.
package main
