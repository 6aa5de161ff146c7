package freeport

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestListenWaitsBrieflyForATakenPort(t *testing.T) {
	address, err := Address()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		first, err := Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Listen(address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Fatalf("got %v, want EADDRINUSE", err)
		}
		time.AfterFunc(listenPatience/2, func() { _ = first.Close() })
		second, err := Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		_ = second.Close()
	})
}
