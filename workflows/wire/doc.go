// Package wire encodes and decodes the messages between a worker of workflows and
// the leader.
//
//	worker   Hello, AppendReply ──▶ edri.v1.WorkRequest  ──▶ WorkerOf, Advance   leader
//	worker   Decode             ◀── edri.v1.WorkResponse ◀── Frames, Append      leader
//
// Package client and the node use it over HTTP, and the cluster of package workflowstest without.
// So a test meets the same encoding, and the same refusals, as a program at a node.
package wire
