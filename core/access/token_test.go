package access

import (
	"testing"
	"time"

	"github.com/edri-io/edri/event"
)

func TestTokensAreKnownByTheirHashUntilTheyEnd(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx, now := t.Context(), time.Unix(1000, 0)
	first, second := TokenPrefix+"first", TokenPrefix+"second"
	n.must(AddToken(ctx, n, Token{Hash: HashToken(first), Name: "billing"}))
	n.must(AddToken(ctx, n, Token{Hash: HashToken(second), Name: "billing", Ends: now.Add(time.Hour)}))
	n.wantCode(AddToken(ctx, n, Token{Hash: HashToken(first), Name: "other"}), event.CodeExists)
	n.wantCode(AddToken(ctx, n, Token{Hash: Key{1}}), event.CodeInvalid)
	known := func(token string, now time.Time, want bool) {
		t.Helper()
		found, ok := n.rights.Token(token, now)
		if ok != want || ok && found.Principal() != "token/billing" {
			t.Errorf("%q is known at %v: %v, as %q, want %v", token, now, ok, found.Principal(), want)
		}
	}
	for range 2 {
		known(first, now.AddDate(9, 0, 0), true)
		known(second, now, true)
		known(second, now.Add(time.Hour), false)
		known(TokenPrefix+"third", now, false)
		known("", now, false)
		n.reopen()
	}
	v := n.core.View()
	list, err := Tokens(v)
	v.Close()
	if err != nil || len(list) != 2 || list[0].Hash != HashToken(first) || list[1].Ends != now.Add(time.Hour) || list[0].ID() == list[1].ID() {
		t.Errorf("the list is %v, %v", list, err)
	}
	n.must(DeleteToken(ctx, n, HashToken(first)))
	n.wantCode(DeleteToken(ctx, n, HashToken(first)), event.CodeNotFound)
	known(first, now, false)
	known(second, now, true)
}

func TestATokenExpiresSoonUnlessAnotherOfItsNameOutlastsIt(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	n := newNode(t)
	n.must(AddToken(t.Context(), n, Token{Hash: Key{9}, Name: "endless"}))
	made := n.rights.known.Load().tokens[9][Key{9}].Made
	for i, token := range []struct {
		name string
		life time.Duration
	}{{"alone", 90 * day}, {"endless", 90 * day}, {"renewed", 90 * day}, {"renewed", 180 * day}, {"brief", time.Hour}} {
		n.must(AddToken(t.Context(), n, Token{Hash: Key{byte(i)}, Name: token.name, Ends: made.Add(token.life)}))
	}
	for after, want := range map[time.Duration]string{59 * time.Minute: "", 82 * day: "", 84 * day: "alone", 91 * day: "", 179 * day: "renewed"} {
		got := ""
		for _, token := range n.rights.Expiring(made.Add(after)) {
			got += token.Name
		}
		if got != want {
			t.Errorf("after %v: got %q, want %q", after, got, want)
		}
	}
}
