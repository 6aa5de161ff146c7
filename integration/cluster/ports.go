package cluster

import "github.com/edri-io/edri/internal/base/freeport"

// FreeAddresses returns n distinct addresses of the loopback interface on which
// nobody listens.
func FreeAddresses(n int) ([]string, error) { return freeport.Addresses(n) }
