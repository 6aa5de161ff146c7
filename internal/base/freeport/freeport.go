package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// Ports are drawn below the range from which systems choose ports themselves. So a node also finds
// its port free when it restarts.
const (
	firstPort = 12000
	lastPort  = 32000
	tries     = 1000
)

// reserved has UDP sockets on the latest ports that this process has drawn. They keep other
// processes that use this package away while nobody listens on the TCP port.
var reserved struct {
	sync.Mutex
	sockets [256]net.PacketConn
	next    int
}

// Address returns an address of the loopback interface on which nobody listens.
func Address() (string, error) {
	var last error
	for range tries {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+rand.IntN(lastPort-firstPort))
		if last = reserve(address); last == nil {
			return address, nil
		}
	}
	return "", fmt.Errorf("look for a free port: %w", last)
}

// Addresses returns n different results of Address.
func Addresses(n int) (addresses []string, err error) {
	addresses = make([]string, n)
	for i := range addresses {
		if addresses[i], err = Address(); err != nil {
			return nil, err
		}
	}
	return addresses, nil
}

func reserve(address string) error {
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err == nil {
		err = stopListening(listener.(*net.TCPListener))
	}
	if err != nil {
		return errors.Join(err, socket.Close())
	}
	reserved.Lock()
	defer reserved.Unlock()
	if oldest := reserved.sockets[reserved.next]; oldest != nil {
		_ = oldest.Close() // nothing was sent
	}
	reserved.sockets[reserved.next] = socket
	reserved.next = (reserved.next + 1) % len(reserved.sockets)
	return nil
}
