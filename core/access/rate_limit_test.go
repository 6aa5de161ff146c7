package access

import (
	"reflect"
	"testing"
	"time"
)

func TestLimitsAreThoseOfAPrincipalsOwnRoles(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx := t.Context()
	for name, limit := range map[string]Limit{"a": {Requests: 10}, "b": {Bytes: 1000}, "free": {}, "strangers": {Requests: 1}} {
		n.must(SetRole(ctx, n, Role{Name: name, Limit: limit}))
	}
	for _, b := range [][2]string{{"token/ann", "a"}, {"token/ann", "b"}, {"token/ann", "free"}, {"token/bob", "free"}, {"token/eve", Worker}, {Anonymous, "strangers"}} {
		n.must(Bind(ctx, n, b[0], b[1]))
	}
	for principal, want := range map[string][]string{
		"token/ann": {"a", "b"}, "token/bob": nil, "token/eve": nil, Anonymous: {"strangers"}, "token/none": {"strangers"}, Local: nil,
	} {
		var got []string
		rights, _ := n.rights.Of(principal)
		for _, m := range rights.Meters() {
			got = append(got, m.Role)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s has the limits of %v, want %v", principal, got, want)
		}
	}
	n.must(SetRole(ctx, n, Role{Name: "a"}))
	if rights, _ := n.rights.Of("token/ann"); len(rights.Meters()) != 1 {
		t.Error("a limit that was taken away holds")
	}
	v := n.core.View()
	defer v.Close()
	roles, err := Roles(v)
	n.must(err)
	if len(roles) != 4 || roles[1].Limit != (Limit{Bytes: 1000}) {
		t.Errorf("the roles are %v", roles)
	}
	again := New() // as after a restart
	n.must(again.opened(v))
	if rights, _ := again.Of("token/ann"); len(rights.Meters()) != 1 {
		t.Error("a node that starts does not know the limits")
	}
}

func TestAMeterLetsThroughItsRate(t *testing.T) {
	t.Parallel()
	began := time.Now()
	m := newMeter("r", Limit{Requests: 10, Bytes: 1000})
	taken := 0
	for at := time.Duration(0); at < 10*time.Second; at += 20 * time.Millisecond {
		if m.Take(began.Add(at)) == 0 {
			taken++
		}
	}
	if taken < 100 || taken > 111 { // a second's worth more at the beginning
		t.Errorf("%d requests in 10 s at 10 a second", taken)
	}
	now := began.Add(time.Hour)
	if m.Take(now) != 0 {
		t.Fatal("a request after a pause is refused")
	}
	m.Count(0, 5000, now) // larger than a second's worth
	if wait := m.Take(now); wait != 4*time.Second {
		t.Errorf("after 5000 bytes at 1000 a second others wait %v", wait)
	}
	if m.Take(now.Add(4*time.Second)) != 0 {
		t.Error("a request is refused after its time to wait")
	}
}
