// Package workflowstest tests workflows on a cluster in memory, without a server.
//
// [Execute] runs a workflow and returns its result:
//
//	func TestHello(t *testing.T) {
//		got, err := workflowstest.Execute(t, Hello, "all")
//		if got != "hello, all" || err != nil {
//			t.Error(got, err)
//		}
//	}
//
// [Test] is for signals, times and lost workers: it calls the test with a [Cluster] that has a
// worker, in a bubble of testing/synctest, where hours pass at once.
//
// Cluster is a [workflows.Client], for starting runs and sending to them, and a [workflows.Cluster] for workers. It
// has the state and the state machines of a real node, without Raft, network and files, so it gives the same
// answers as a node, errors included. [Run] tests this.
//
// The leader's loops have no goroutines here. Each call to the cluster does the work that is due, and a timer of
// package time does later work. So a month in which nothing happens costs nothing.
//
// Unlike a node, Cluster creates a bucket as soon as a step uses it, because tests for the first release had no call to
// create one. It stops doing so once the test calls [Cluster.CreateBucket]. It also remembers the result of a run that
// retention has deleted.
//
// A step that reads events can read them from the Cluster: see [Cluster.Read].
//
// Cluster can lose workers and answers, and refuse commits of a run's progress: see [Cluster.OnAdvance] and
// [Cluster.LoseWorkers].
package workflowstest
