// Package runwire encodes and decodes the messages between a worker of workflows and
// the leader.
//
//	worker   Hello, AppendReply ──▶ edri.v1.WorkRequest  ──▶ WorkerOf, Advance   leader
//	worker   Decode             ◀── edri.v1.WorkResponse ◀── Frames, Append      leader
//
// Package client and the node use it over HTTP. The cluster of package workflowstest uses it directly. So a test
// gets the same encoding and the same errors as a program that talks to a real node.
package runwire
