package accounts

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/seen"
)

// Prefixes of the keys. Only Users has no secrets.
const (
	Users     = "users/"
	names     = "names/"
	passwords = "passwords/"
	sessions  = "sessions/"
)

var (
	// ErrWrong means that there is no user with this name and password.
	ErrWrong = errors.New("the name or the password is wrong")
	// ErrTaken means that another user has the name, or had it.
	ErrTaken = errors.New("the name is taken")
	// ErrNoSession means that a token is unknown, or that its session has ended.
	ErrNoSession = errors.New("there is no such session")
)

// nameForm has only ASCII, so that no letter of another script can imitate a user's name.
var nameForm = regexp.MustCompile(`^[a-z0-9][a-z0-9._@+-]{0,99}$`)

// IsName reports whether a text may be a user's name. Such a name is safe in keys, paths and cookies.
func IsName(name string) bool { return nameForm.MatchString(name) && !strings.Contains(name, "..") }

// Store is the accounts of a site, as one caller uses them.
type Store struct {
	Client  *client.Client
	Bucket  string
	Lasts   time.Duration // the life of a session
	Limiter *Limiter
	From    netip.Addr // the caller's address
	// Token is the caller's present token, if any. A new session ends its session.
	Token string
}

// Identify returns the name and the fields of the caller, or ErrNoSession.
func (s Store) Identify(ctx context.Context) (name string, fields []byte, err error) {
	name, _, ok := sessionOf(s.Token)
	if !ok {
		return "", nil, ErrNoSession
	}
	found, err := s.get(ctx, s.LoginKeys()...)
	if err != nil {
		return "", nil, err
	}
	user, password, session := found[0], found[1], found[2]
	if user == nil || password == nil || session == nil || string(session.Value) != digest(hashIn(password)) {
		return "", nil, ErrNoSession
	}
	return name, user.Value, nil
}

// LoginKeys returns the keys on which the caller's session depends: the user, the password and the session.
func (s Store) LoginKeys() []string {
	name, session, _ := sessionOf(s.Token)
	return []string{Users + name, passwords + name, session}
}

// SignUp creates a user, or returns ErrTaken. With logIn it also begins a session, and returns its token.
// The name must satisfy IsName.
func (s Store) SignUp(ctx context.Context, name, password string, logIn bool) (token string, err error) {
	hash, err := s.hash(ctx, password)
	if err != nil {
		return "", err
	}
	ops := []client.Op{
		client.PutKeyOp(s.Bucket, Users+name, []byte("{}"), client.PutOptions{ContentType: "application/json", TTL: client.NoTTL, Expected: new(event.Position)}),
		s.putPassword(name, hash, new(event.Position)),
		s.reserve(name, new(event.Position)),
	}
	if logIn {
		token, ops = s.begin(name, hash, ops)
	}
	return token, s.commit(ctx, ops, ErrTaken)
}

// LogIn begins a session and returns its token, or ErrWrong or ErrTooManyTries.
func (s Store) LogIn(ctx context.Context, name, password string) (token string, err error) {
	known, err := s.check(ctx, name, password)
	if err != nil {
		return "", err
	}
	// An account that was imported, or that an earlier release created, has not reserved its name yet.
	token, ops := s.begin(name, hashIn(known), []client.Op{s.reserve(name, nil)})
	return token, s.commit(ctx, ops, ErrWrong)
}

// LogOut ends the caller's session, if there is one.
func (s Store) LogOut(ctx context.Context) error {
	_, key, ok := sessionOf(s.Token)
	if !ok {
		return nil
	}
	_, err := s.Client.Commit(ctx, client.DeleteKeyOp(s.Bucket, key, client.DeleteOptions{}))
	if event.CodeOf(err) == event.CodeNotFound {
		return nil
	}
	return err
}

// ChangePassword ends all sessions of a user, and returns the token of a new session, or
// ErrWrong or ErrTooManyTries.
func (s Store) ChangePassword(ctx context.Context, name, old, password string) (token string, err error) {
	ctx = seen.Begin(ctx)
	known, err := s.check(ctx, name, old)
	if err != nil {
		return "", err
	}
	hash, err := s.hash(ctx, password)
	if err != nil {
		return "", err
	}
	token, ops := s.begin(name, hash, []client.Op{s.putPassword(name, hash, &known.Revision)})
	return token, s.commit(ctx, ops, ErrWrong) // the password may have changed meanwhile
}

// commit returns conflict if a key is not at its expected revision. Any other refusal by the bucket is the
// site's fault.
func (s Store) commit(ctx context.Context, ops []client.Op, conflict error) error {
	_, err := s.Client.Commit(ctx, ops...)
	if err == nil {
		return nil
	}
	cause := event.AsError(err)
	if len(cause.Violations) > 0 {
		cause = cause.Violations[0].Err
	}
	switch cause.Code {
	case event.CodeRevisionConflict:
		return conflict
	case event.CodeNotFound, event.CodeInvalid, event.CodeTooLarge, event.CodeQuotaExceeded:
		return siteFault(cause)
	}
	return err
}

// siteFault drops the code of an error, by which the gateway would blame the visitor.
func siteFault(err error) error { return fmt.Errorf("use the bucket of the accounts: %v", err) }

// check returns the key with a user's hash, if the password is right.
func (s Store) check(ctx context.Context, name, password string) (*client.KeyEntry, error) {
	if !IsName(name) {
		return nil, ErrWrong
	}
	found, err := s.get(ctx, Users+name, passwords+name)
	if err != nil {
		return nil, err
	}
	// Asked for every name, so that the time does not tell which users exist.
	if _, err := s.Client.BucketInfo(ctx, s.Bucket, client.KeyReadOptions{}); event.CodeOf(err) == event.CodeNotFound {
		return nil, siteFault(err)
	}
	return found[1], s.Limiter.try(ctx, guesser{s.From, name}, func() bool { return matches(password, hashIn(found[1])) && found[0] != nil })
}

func (s Store) hash(ctx context.Context, password string) (hash string, err error) {
	err = s.Limiter.run(ctx, s.From, func() error {
		hash = hashOf(password)
		return nil
	})
	return hash, err
}

func (s Store) putPassword(name, hash string, expected *event.Position) client.Op {
	return client.PutKeyOp(s.Bucket, passwords+name, []byte(hash), client.PutOptions{ContentType: "text/plain", TTL: client.NoTTL, Expected: expected})
}

// reserve writes the key that keeps strangers from signing up with a name after its account is deleted.
func (s Store) reserve(name string, expected *event.Position) client.Op {
	return client.PutKeyOp(s.Bucket, names+name, []byte("reserved"), client.PutOptions{ContentType: "text/plain", TTL: client.NoTTL, Expected: expected})
}

// begin adds the operations that replace the caller's session with a new one.
func (s Store) begin(name, hash string, ops []client.Op) (token string, _ []client.Op) {
	if _, old, ok := sessionOf(s.Token); ok {
		ops = append(ops, client.DeleteKeyOp(s.Bucket, old, client.DeleteOptions{}))
	}
	token = name + ":" + rand.Text()
	_, key, _ := sessionOf(token)
	return token, append(ops, client.PutKeyOp(s.Bucket, key, []byte(digest(hash)), client.PutOptions{ContentType: "text/plain", TTL: s.Lasts}))
}

// get reads keys side by side, so that they share a round trip. A missing key is nil.
func (s Store) get(ctx context.Context, keys ...string) ([]*client.KeyEntry, error) {
	found, errs := make([]*client.KeyEntry, len(keys)), make([]error, len(keys))
	var reads sync.WaitGroup
	for i, key := range keys {
		reads.Go(func() {
			if entry, err := s.Client.Bucket(s.Bucket).Get(ctx, key, client.KeyReadOptions{}); event.CodeOf(err) != event.CodeNotFound && !nobucket.Is(err) {
				found[i], errs[i] = &entry, err
			}
		})
	}
	reads.Wait()
	return found, cmp.Or(errs...)
}

// sessionOf returns the user and the key of a token's session. ok is false if the text is no token.
func sessionOf(token string) (name, key string, ok bool) {
	name, secret, ok := strings.Cut(token, ":")
	return name, sessions + name + "/" + digest(secret), ok && IsName(name)
}

// hashIn returns the hash in a key, which may be nil. An operator may have written it with a line end.
func hashIn(key *client.KeyEntry) string {
	if key == nil {
		return ""
	}
	return strings.TrimSpace(string(key.Value))
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}
