// Package tunnelstream carries all tunnels of a client over one stream to any node.
//
// The stream opens with the first tunnel, and opens again after a failure. A [Stream] is safe for concurrent use.
package tunnelstream
