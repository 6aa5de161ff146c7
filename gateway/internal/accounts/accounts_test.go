package accounts

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestHashesAreThoseOfOtherPrograms(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const byPython = "pbkdf2_sha256$1000$seasalt$5YiHwF1rNiJ4xu4PaMv7Ug593iwwyqua8DKgA0GELbE=" // hashlib.pbkdf2_hmac
	if !matches("lètmein now", byPython) || matches("letmein now", byPython) {
		t.Error("the hash does not tell the password from another one")
	}
	if matches("", "") || matches("lètmein now", strings.Replace(byPython, "1000", "9999999999", 1)) {
		t.Error("a missing or endless hash matches")
	}
	if a, b := hashOf("same"), hashOf("same"); a == b || !strings.HasPrefix(a, "pbkdf2_sha256$600000$") {
		t.Errorf("one password has the hashes %s and %s", a, b)
	}
}

func TestWrongPasswordsStopOneAddressForOneName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, here := NewLimiter(), netip.MustParseAddr("192.0.2.1")
		ann := guesser{here, "ann"}
		try := func(who guesser, right bool, want error) {
			t.Helper()
			if err := l.try(t.Context(), who, func() bool { return right }); !errors.Is(err, want) {
				t.Fatalf("%v: got %v, want %v", who, err, want)
			}
		}
		try(ann, false, ErrWrong)
		try(ann, true, nil) // which forgives the mistake
		for range maxTries {
			try(ann, false, ErrWrong)
		}
		try(ann, true, ErrTooManyTries)
		try(guesser{here.Next(), "ann"}, true, nil)
		try(guesser{here, "bob"}, true, nil)
		time.Sleep(window)
		try(ann, true, nil)
	})
}

func TestHashesWaitInABoundedLine(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, started, proceed := NewLimiter(), make(chan struct{}, maxWaiting), make(chan struct{})
		l.hashing = make(chan struct{}, 2)
		ctx, leave := context.WithCancel(t.Context())
		var callers sync.WaitGroup
		from := netip.MustParseAddr("192.0.2.1")
		for range maxWaiting / maxWaitingPerAddress {
			for range 2 * maxWaitingPerAddress { // of which half are refused
				callers.Go(func() { _ = l.run(ctx, from, func() error { started <- struct{}{}; <-proceed; return nil }) })
			}
			if synctest.Wait(); l.waitingOf[from] != maxWaitingPerAddress {
				t.Errorf("%s has %d places, want %d", from, l.waitingOf[from], maxWaitingPerAddress)
			}
			from = from.Next()
		}
		if err := l.run(ctx, from, nil); event.CodeOf(err) != event.CodeOverloaded || len(started) != 2 {
			t.Errorf("%d hashes run, and one more caller got %v", len(started), err)
		}
		leave()
		synctest.Wait()
		if l.waiting != 2 || len(l.waitingOf) != 1 {
			t.Errorf("after the waiting callers have left, %d places are taken: %v", l.waiting, l.waitingOf)
		}
		close(proceed)
		callers.Wait()
	})
}
