//go:build linux

package deploy

import (
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// gateway is the test's own address, and the address of the name server.
const gateway = "10.244.0.1"

// network is a bridge with a name server.
type network struct {
	hosts   atomic.Int32
	records atomic.Pointer[map[string]string] // addresses by name
}

func newNetwork(t *testing.T) *network {
	t.Helper()
	must(t, script(`mount -t tmpfs tmpfs /var/run/; ip link set lo up
		ip link add lan address 02:00:00:00:00:01 type bridge; ip addr add %[1]s/24 dev lan; ip link set lan up
		echo nameserver %[1]s >%[2]s/resolv.conf; mount --bind %[2]s/resolv.conf /etc/resolv.conf`, gateway, scratch(t)))
	n := &network{}
	n.records.Store(&map[string]string{})
	port, err := net.ListenPacket("udp", gateway+":53")
	must(t, err)
	go func() { // ends with the sandbox
		for query := make([]byte, 1500); ; {
			if size, from, err := port.ReadFrom(query); err == nil {
				_, _ = port.WriteTo(n.answer(query[:size]), from) // the caller asks again
			}
		}
	}()
	return n
}

// answer answers a query of RFC 1035 that has one question.
func (n *network) answer(query []byte) []byte {
	const header, typeA, noSuchName = 12, 1, 3
	var labels []string
	end := header
	for ; query[end] != 0; end += 1 + int(query[end]) {
		labels = append(labels, string(query[end+1:end+1+int(query[end])]))
	}
	reply := append([]byte{query[0], query[1], 0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, query[header:end+5]...)
	switch address := (*n.records.Load())[strings.Join(labels, ".")]; {
	case address == "":
		reply[3] |= noSuchName
	case query[end+2] == typeA:
		reply[7] = 1 // the number of answers
		reply = append(reply, 0xc0, header, 0, typeA, 0, 1, 0, 0, 0, 5, 0, 4)
		reply = append(reply, net.ParseIP(address).To4()...)
	}
	return reply
}

// host is a network namespace on the bridge. No address is used twice.
type host struct{ name, address string }

func (n *network) newHost() (host, error) {
	i := n.hosts.Add(1) + 1
	h := host{fmt.Sprint("h", i), fmt.Sprint("10.244.0.", i)}
	return h, script(`ip netns add %[1]s; ip link add %[1]s type veth peer name eth0 netns %[1]s; ip link set %[1]s master lan up
		ip -n %[1]s addr add %[2]s/24 dev eth0; ip -n %[1]s link set eth0 up; ip -n %[1]s link set lo up
		ip -n %[1]s route add default via %[3]s`, h.name, h.address, gateway)
}

// unplug makes the host's address silent.
func (h host) unplug() error { return script("ip link set %s down", h.name) }

// inside calls f on a thread in the host's network.
func (h host) inside(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends here
		file, err := os.Open("/var/run/netns/" + h.name)
		if err == nil {
			defer file.Close()
			err = unix.Setns(int(file.Fd()), unix.CLONE_NEWNET)
		}
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

// forward passes the connections to an address on, until the listener is closed.
func forward(address string, dial func() (net.Conn, error)) (net.Listener, error) {
	port, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // either end notices the close
		to.Close()
	}
	go func() {
		for {
			in, err := port.Accept()
			if err != nil {
				return
			}
			go func() {
				out, err := dial()
				if err != nil {
					in.Close()
					return
				}
				go pipe(in, out)
				pipe(out, in)
			}()
		}
	}()
	return port, nil
}
