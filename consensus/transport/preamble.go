package transport

import (
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/internal/pki"
)

// A connection begins with these bytes, from the side that dialled:
//
//	offset  bytes
//	     0      4  "edri"
//	     4      1  version of the protocol: 2 within TLS, else 1
//	     5      1  purpose of the connection
//	     6      2  zero
//	     8      1  n, length of the receiver's server id
//	     9      n  the receiver's server id; empty in a hello, which asks for the id
//	   9+n      1  m, length of the caller's server id; only in version 2
//	  10+n      m  the caller's server id
//
// A node serves only connections that name its own id, because an address may have moved to another node. If that
// node stored entries meant for the previous owner, the leader would count one copy as two. With TLS, each side's
// certificate must name the node in its server id.
const (
	preambleMagic   = "edri"
	preambleVersion = 1
	securedVersion  = 2
	preambleBytes   = 8

	forRaft    = 'r'
	forHello   = 'h'
	forForward = 'f'
	forSegment = 's'
	forImage   = 'i'
	forAPI     = 'a'
)

var errOtherNode = errors.New("meant for another node")

// preamble returns the first bytes of a connection, which name its purpose and the nodes. Without TLS, the caller's
// server id (from) is empty.
func preamble(purpose byte, to, from raft.ServerID) ([]byte, error) {
	if len(to) > math.MaxUint8 || len(from) > math.MaxUint8 {
		return nil, fmt.Errorf("server id of %d bytes", max(len(to), len(from)))
	}
	version := byte(preambleVersion)
	if from != "" {
		version = securedVersion
	}
	b := append([]byte(preambleMagic), version, purpose, 0, 0, byte(len(to)))
	b = append(b, to...)
	if from != "" {
		b = append(append(b, byte(len(from))), from...)
	}
	return b, nil
}

func parsePreamble(b [preambleBytes]byte, version byte) (purpose byte, err error) {
	if string(b[:4]) != preambleMagic || b[6] != 0 || b[7] != 0 {
		return 0, fmt.Errorf("not an edri connection: %q", b[:])
	}
	if b[4] != version {
		return 0, fmt.Errorf("protocol version %d, expected %d", b[4], version)
	}
	switch b[5] {
	case forRaft, forHello, forForward, forSegment, forImage, forAPI:
		return b[5], nil
	}
	return 0, fmt.Errorf("unknown purpose %q", b[5])
}

// greeting is an accepted connection, with the purpose and the caller that its first bytes have named.
type greeting struct {
	conn    net.Conn
	purpose byte
	from    raft.ServerID // the caller's server id, or "" without TLS
}

// receivePreamble adds TLS to an accepted connection, if TLS is configured. It then reads the first bytes, which name
// the connection's purpose, its caller and its intended receiver.
func (p *Port) receivePreamble(raw net.Conn) (greeting, error) {
	if err := raw.SetDeadline(time.Now().Add(preambleTimeout)); err != nil {
		return greeting{}, fmt.Errorf("set deadline: %w", err)
	}
	conn, err := p.secureAccepted(raw)
	if err != nil {
		return greeting{}, err
	}
	g, err := p.readPreamble(conn)
	if err == nil {
		err = raw.SetDeadline(time.Time{})
	}
	if err != nil {
		return greeting{}, errors.Join(err, conn.Close())
	}
	return g, nil
}

func (p *Port) readPreamble(conn net.Conn) (greeting, error) {
	version := byte(preambleVersion)
	_, secured := conn.(securedConn)
	if secured {
		version = securedVersion
	}
	var b [preambleBytes]byte
	if _, err := io.ReadFull(conn, b[:]); err != nil {
		return greeting{}, fmt.Errorf("read preamble: %w", err)
	}
	if !secured && b[0] == pki.RecordOfTLS {
		return greeting{}, errWantsTLS
	}
	g := greeting{conn: conn}
	var err error
	if g.purpose, err = parsePreamble(b, version); err != nil {
		return greeting{}, err
	}
	to, err := readID(conn)
	if err != nil {
		return greeting{}, err
	}
	if g.purpose != forHello && p.cfg.ID != "" && to != p.cfg.ID {
		return greeting{}, fmt.Errorf("%w: %q, this is %s", errOtherNode, to, p.cfg.ID)
	}
	if !secured {
		return g, nil
	}
	if g.from, err = readID(conn); err != nil {
		return greeting{}, err
	}
	if err := p.cfg.Security.checkNode(conn, g.from); err != nil {
		return greeting{}, err
	}
	if g.purpose == forHello {
		return g, nil
	}
	return g, p.cfg.Admit(g.from)
}

func readID(conn net.Conn) (raft.ServerID, error) {
	var length [1]byte
	if _, err := io.ReadFull(conn, length[:]); err != nil {
		return "", fmt.Errorf("read preamble: %w", err)
	}
	id := make([]byte, length[0])
	if _, err := io.ReadFull(conn, id); err != nil {
		return "", fmt.Errorf("read preamble: %w", err)
	}
	return raft.ServerID(id), nil
}
