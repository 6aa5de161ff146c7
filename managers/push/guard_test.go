package push

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// These tests have a fake resolver and a fake dialler: nothing is sent to any of their addresses.

func TestWhichAddressesAreAllowed(t *testing.T) {
	t.Parallel()
	listed := &guard{allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("fe80::7/128")}}
	for want, addresses := range map[[2]bool]string{
		{true, true}:  "10.1.2.3 172.16.0.1 192.168.1.1 100.64.0.1 203.0.113.9 2001:db8::1 fd12::1 ::ffff:10.0.0.1 64:ff9b::cb00:7109",
		{false, true}: "127.0.0.1 127.9.9.9 ::ffff:127.0.0.1 fe80::7%eth0",
		{false, false}: "::1 0.0.0.0 0.1.2.3 :: 169.254.169.254 ::ffff:169.254.169.254 64:ff9b::a9fe:a9fe ::7f00:1 fe80::1 fe80::1%eth0 " +
			"224.0.0.1 ff02::1 255.255.255.255 fd00:ec2::254 fd00:ec2::254%eth0 100.100.100.200 " +
			"::%lo ::1%lo ::ffff:0.0.0.0 ::ffff:169.254.169.254%eth0 ::ffff:100.100.100.200 64:ff9b::",
	} {
		for _, text := range strings.Fields(addresses) {
			a := netip.MustParseAddr(text)
			if got := [2]bool{new(guard).allows(a), listed.allows(a)}; got != want {
				t.Errorf("%s without and with push-allow: got %v, want %v", a, got, want)
			}
		}
	}
}

func TestANameThatResolvesToARefusedAddressLaterIsNotDialled(t *testing.T) {
	t.Parallel()
	inBubble(t, Config{}, answers(200, "", "Connection", "close"), func(h *harness) {
		h.send(order)
		h.want(1, 0)
		h.change(func() { h.addresses = []string{"169.254.169.254", "127.0.0.1"} })
		h.send(order)
		time.Sleep(time.Second / 2)
		if s := h.member.Status(); !s.Alarm || !strings.Contains(s.Trouble, "push-allow") {
			h.Errorf("status %+v, want an alarm that names the setting", s)
		}
		h.want(1, 0)
		h.change(func() { h.addresses = []string{"127.0.0.1", "10.0.0.8"} })
		time.Sleep(time.Minute)
		if h.want(2, 0); !slices.Equal(h.dialled, []string{"10.0.0.7:80", "10.0.0.8:80"}) {
			h.Errorf("dialled %v", h.dialled)
		}
	})
}

func TestProxiesOfTheEnvironmentAreNotUsed(t *testing.T) {
	t.Parallel()
	if newTransport(new(guard)).Proxy != nil {
		t.Error("the transport has a proxy, which would hide the address from the guard")
	}
}

func TestASilentAddressDoesNotHoldUpTheNext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &guard{dial: func(ctx context.Context, _, address string) (net.Conn, error) {
			switch address {
			case "silent":
				<-ctx.Done()
				return nil, ctx.Err()
			case "closed":
				return nil, errors.New("connection refused")
			}
			near, _ := net.Pipe()
			return near, nil
		}}
		began := time.Now()
		if conn, err := g.dialAny(t.Context(), "tcp", []string{"silent", "closed", "open"}); conn == nil || err != nil || time.Since(began) != nextAddressAfter {
			t.Errorf("got %v, %v after %v", conn, err, time.Since(began))
		}
		if conn, err := g.dialAny(t.Context(), "tcp", []string{"closed", "closed"}); conn != nil || err == nil {
			t.Errorf("got %v, %v", conn, err)
		}
	})
}
