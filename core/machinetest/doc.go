// Package machinetest applies commits to state machines in tests, without Raft or a network.
//
// Tests build operations and read results with the generated protobuf types. Each result must have the
// bytes that the generated code would write, so every test also checks the hand-written codecs.
package machinetest
