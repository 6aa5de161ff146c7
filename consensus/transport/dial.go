package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/base/oslimit"
)

// dial opens a connection to the raft port of a server. The caller is responsible for closing the connection.
func (p *Port) dial(ctx context.Context, to raft.ServerID, address string, purpose byte) (net.Conn, error) {
	return p.dialOver(ctx, to, address, purpose, func(raw net.Conn) net.Conn { return raw })
}

// dialOver is like dial, but lets the given callback wrap the TCP connection before TLS is added.
func (p *Port) dialOver(ctx context.Context, to raft.ServerID, address string, purpose byte, under func(net.Conn) net.Conn) (net.Conn, error) {
	conn, err := p.greetNode(ctx, to, address, purpose, under, p.secureDialled)
	if err != nil && p.cfg.Security.speaksPlain(err) {
		conn, err = p.greetNode(ctx, to, address, purpose, under, func(raw net.Conn) (net.Conn, error) { return raw, nil })
	}
	return conn, err
}

func (p *Port) greetNode(ctx context.Context, to raft.ServerID, address string, purpose byte,
	under func(net.Conn) net.Conn, secure func(net.Conn) (net.Conn, error),
) (net.Conn, error) {
	dialer := net.Dialer{Timeout: dialTimeout, KeepAliveConfig: keepAlive}
	raw, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("dial %s: %w", address, err)
	}
	raw = under(raw)
	if err := raw.SetDeadline(time.Now().Add(preambleTimeout)); err != nil {
		return nil, errors.Join(fmt.Errorf("set deadline: %w", err), raw.Close())
	}
	conn, err := secure(raw)
	if err == nil {
		err = p.sendPreamble(conn, to, purpose)
	}
	if err == nil {
		err = raw.SetDeadline(time.Time{})
	}
	if err != nil {
		if conn != nil {
			_ = conn.Close()
		}
		p.warnOfCertificate(address, err)
		return nil, errors.Join(fmt.Errorf("greet %s: %w", address, err), ignoreClosed(raw.Close()))
	}
	return conn, nil
}

func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (p *Port) sendPreamble(conn net.Conn, to raft.ServerID, purpose byte) error {
	var from raft.ServerID
	if _, secured := conn.(securedConn); secured {
		from = p.cfg.ID
		if err := p.cfg.Security.checkNode(conn, to); err != nil {
			return err
		}
	}
	b, err := preamble(purpose, to, from)
	if err != nil {
		return err
	}
	_, err = conn.Write(b)
	return err
}

// DialAPI opens a connection to the API of a peer, over its raft port.
func (p *Port) DialAPI(ctx context.Context, peer raft.ServerID) (net.Conn, error) {
	address := p.cfg.Resolve(peer)
	if address == "" {
		return nil, fmt.Errorf("no address of %s is known", peer)
	}
	return oslimit.Trusted.Keep(p.dial(ctx, peer, address, forAPI))
}

// goneTimeout limits the check whether a peer's port refuses connections. The network's round-trip time is added to it.
const goneTimeout = 100 * time.Millisecond

// Gone reports whether a peer's address refuses connections. That means that the host is up, but the node's process
// is not running.
func (p *Port) Gone(peer raft.ServerID) bool {
	conn, err := net.DialTimeout("tcp", p.cfg.Resolve(peer), goneTimeout+p.raft.roundTrip(peer))
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
