// Package duplex is the calling side's loop of every two-way stream: those of clients, of links, and of
// tunnels between nodes. It sends and receives at once, and ends both directions in the right order.
package duplex
