// Package managers runs a user's handlers of events. The effects that a handler returns are
// committed together with the acknowledgement of its event, exactly once, even after a crash.
//
// # Write a handler, and run it
//
// A manager groups handlers by event type. It has a durable subscription with the same name, which
// selects these types. Any number of programs can run the manager and share its events:
//
//	m, err := managers.New("billing", managers.Config{Concurrency: 10})
//	managers.Handle(m, "order.placed", func(ctx context.Context, o Order) (managers.Effects, error) {
//		return managers.Emit("bill/"+o.ID, "bill.made", Bill{Total: o.Total}), nil
//	})
//	c, err := client.New(client.Config{Servers: []string{"http://127.0.0.1:7420"}})
//	err = m.Run(ctx, c) // until ctx ends
//
// A handler returns [Effects], which are committed with the acknowledgement or not at all: events
// ([Effects.Emit]), changes of keys, the response to a request ([Effects.Respond]). If it returns
// an error, the event is redelivered, except after [Reject] or [ErrSkip]. A handler's actions
// outside the cluster may happen more than once. Deduplicate them there with [Delivery.EffectID];
// [DeliveryFrom] returns the delivery. docs/guides/delivery/subscriptions.md says more; examples/invoices is a whole
// program.
//
// [HandleEvent] and [HandleRequest] take an event type of package schema instead of a name. Senders
// use the same value, so the compiler checks that they and the handler agree on the data.
//
// # Workers
//
// A handler runs for one event at a time (Config.Concurrency 1), in a pool of goroutines (n), or in
// a process of any language ([Process]), which speaks lines of JSON on its standard input and
// output: docs/guides/protocols/worker-protocol.md says how.
//
// An SDK speaks the same protocol on its socket to a host (socket.go).
//
// The package knows the cluster only as [Cluster], so that the same manager runs in a server and in
// a process of the user's own; package managerstest tests both with one suite.
//
// # Goroutines and processes
//
// Handlers run on goroutines of Cluster.Consume. Each worker process has a goroutine that starts it
// and waits for it, on its own thread (see procgroup.Attributes). Three more read its output, read its
// log and watch its timeouts. Run owns all of them.
//
//	Run ── pool ── supervise ── instance.run ─┬─ readStdout: messages of the worker
//	                 (one each)    (Wait)     ├─ readStderr: its log
//	                                          └─ watch: hello, heartbeat, end
//
// Deliveries have no queue. A delivery waits on its own goroutine until a process has room. A
// delivery that failed before may wait for an idle process (crash_isolation.go). Consume takes only as many
// deliveries as there is room for. At most one line of a worker's output, up to 8 MiB, is buffered.
//
// A tunnel of a process has three goroutines, and a queue that its window bounds (instance_tunnel.go).
//
// pool.mu, instance.mu and living.mu are held one at a time. workerTunnel.mu may be locked under instance.mu.
package managers
