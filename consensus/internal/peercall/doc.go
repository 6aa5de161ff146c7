// Package peercall names the requests that nodes send to each other beside Raft's own, and encodes their replies. It
// also has the intervals that both sides rely on. consensus.Node.Serve passes each request to the part that answers it.
package peercall
