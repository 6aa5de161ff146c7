package freeport

import (
	"net"
	"testing"
)

func TestAProbedPortIsFreeWhileAChildHoldsTheSocket(t *testing.T) {
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		inherited, err := l.(*net.TCPListener).File()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = inherited.Close() })
		if err := stopListening(l.(*net.TCPListener)); err != nil {
			t.Fatal(err)
		}
	}
}
