package access

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// MaxSessions is how many sessions of the console the cluster keeps. A closed browser never logs out, so a login at
// the limit ends another session: the oldest session of the principal who has the most.
const MaxSessions = 10_000

// Session is a login at the console.
type Session struct {
	ID        Key
	Principal string
	// Secret is a part of the key that encrypts the browser's copy of the token. Without it, that copy is useless.
	Secret string

	began int64 // the stamp of its entry
}

// SessionSecret returns the secret of a session that has not ended. Any goroutine may call it at any time.
func (a *Access) SessionSecret(id Key) (secret string, open bool) {
	secret, open = a.known.Load().sessions[id]
	return secret, open
}

// decodeSession decodes operation 227, with 1 id, 2 principal and 3 secret, and operation 228, with the id alone.
func decodeSession(b []byte) (s Session, err error) {
	var id []byte
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&id)
		case 2:
			f.SetString(&s.Principal)
		case 3:
			f.SetString(&s.Secret)
		default:
			f.Unknown()
		}
	}
	if f.Err() == nil && len(id) != len(s.ID) {
		return s, fmt.Errorf("%w: a session id of %d bytes", wire.ErrMalformed, len(id))
	}
	copy(s.ID[:], id)
	return s, f.Err()
}

func beginSession(tx *core.Tx, s Session) ([]byte, error) {
	key := kindSession.key(string(s.ID[:]))
	if old, err := tx.Get(key); old != nil || err != nil { // a repeat
		return nil, err
	}
	row := appendSession(nil, tx.Stamp(), s)
	err := put(tx, key, true, row)
	if event.CodeOf(err) == event.CodeQuotaExceeded {
		if err := makeRoomForSession(tx); err != nil {
			return nil, err
		}
		err = put(tx, key, true, row)
	}
	if err != nil {
		return nil, err
	}
	note(tx, func(next *known) { next.sessions = with(next.sessions, s.ID, s.Secret, true) })
	return nil, nil
}

func endSession(tx *core.Tx, s Session) ([]byte, error) {
	key := kindSession.key(string(s.ID[:]))
	if row, err := tx.Get(key); row == nil || err != nil {
		return nil, err
	}
	note(tx, func(next *known) { next.sessions = with(next.sessions, s.ID, "", false) })
	return nil, remove(tx, key)
}

// makeRoomForSession ends the oldest session of the principal who has the most. So a script that logs in again and
// again ends only its own sessions.
func makeRoomForSession(tx *core.Tx) error {
	counts, oldest := map[string]int{}, map[string]Session{}
	most := ""
	err := rowsIn(tx.Scan([]byte{byte(kindSession)}, []byte{byte(kindSession) + 1}, false), func(key, row []byte) error {
		s, err := parseSession(key, row)
		if other, found := oldest[s.Principal]; !found || s.began < other.began {
			oldest[s.Principal] = s
		}
		counts[s.Principal]++
		if counts[s.Principal] > counts[most] {
			most = s.Principal
		}
		return err
	})
	if err == nil {
		_, err = endSession(tx, oldest[most])
	}
	return err
}

func readSessions(v *core.View) (map[Key]string, error) {
	secrets := map[Key]string{}
	return secrets, rowsOf(v, kindSession, func(key, row []byte) error {
		s, err := parseSession(key, row)
		secrets[s.ID] = s.Secret
		return err
	})
}

// appendSession appends the row of a session:
//
//	1 version | BE8 stamp of the entry that began it | uvarint length, secret | principal
func appendSession(dst []byte, stamp int64, s Session) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion), uint64(stamp))
	dst = append(binary.AppendUvarint(dst, uint64(len(s.Secret))), s.Secret...)
	return append(dst, s.Principal...)
}

func parseSession(key, row []byte) (s Session, err error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	s.began = int64(r.BE8())
	s.Secret = string(r.Text())
	s.Principal = string(r.Rest())
	if copy(s.ID[:], key) != len(key) {
		r.Fail()
	}
	return s, r.Done(errRow, "session")
}
