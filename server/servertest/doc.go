// Package servertest runs a real node inside a test. The node is a cluster of one member. It
// listens on the loopback interface and keeps its data in the test's temporary folder.
package servertest
