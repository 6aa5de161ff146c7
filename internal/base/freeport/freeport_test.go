package freeport

import (
	"net"
	"testing"
)

func TestAnAddressIsFreeAndIsNotGivenTwice(t *testing.T) {
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	if reserve(address) == nil {
		t.Errorf("%s was reserved twice", address)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	_ = listener.Close()
}

func TestAPortWithAListenerIsNotFree(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if reserve(listener.Addr().String()) == nil {
		t.Errorf("%s was reserved", listener.Addr())
	}
}
