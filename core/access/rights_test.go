package access

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/core"
)

// allowed is the slow model of Rights.Allows: it reads the grants as they are written.
func allowed(grants []Grant, r core.Right) bool {
	if bucket, ok := strings.CutPrefix(r.Name, "kv/"); ok && r.Object == core.Streams {
		return r.Verb == core.Read && allowed(grants, core.Right{Verb: core.Read, Object: core.Keys, Name: bucket + "/*"})
	}
	if strings.HasPrefix(r.Name, "run/") && r.Object == core.Streams {
		return r.Verb == core.Read && allowed(grants, core.Right{Verb: core.Read, Object: core.Workflows, Name: "*"})
	}
	if strings.HasPrefix(r.Name, "edri/") && r.Object == core.Streams {
		return false
	}
	for _, g := range grants {
		names := g.Names[r.Object]
		if r.Object == core.Sources && len(names) == 0 && len(g.Names[core.Streams]) > 0 {
			names = []string{"*"}
		}
		for _, verb := range g.May {
			for _, name := range names {
				if verb == r.Verb && (name == r.Name || strings.HasSuffix(name, "*") && strings.HasPrefix(r.Name, name[:len(name)-1])) {
					return true
				}
			}
		}
	}
	return false
}

func TestMatcherAllowsWhatTheGrantsSay(t *testing.T) {
	t.Parallel()
	names := []string{"*", "a", "a*", "a/*", "a/b", "a/b*", "a/b/c", "ab", "b/*", "b"}
	asked := append([]string{"kv/a", "kv/a/b", "kv/*", "kv/", "run/1", "edri/audit", "c", "a/", "/"}, names...)
	verb, object := rapid.SampledFrom([]core.Verb{core.Append, core.Read, core.Write}), rapid.SampledFrom(objects)
	drawGrant := rapid.Custom(func(t *rapid.T) Grant {
		return Grant{
			May:   rapid.SliceOfN(verb, 1, 2).Draw(t, "may"),
			Names: rapid.MapOfN(object, rapid.SliceOfN(rapid.SampledFrom(names), 1, 3), 1, 3).Draw(t, "names"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		roles := rapid.SliceOfN(rapid.SliceOfN(drawGrant, 0, 3), 0, 3).Draw(t, "roles")
		var rights Rights
		var all []Grant
		for _, grants := range roles {
			rights.roles = append(rights.roles, compile(grants))
			all = append(all, grants...)
		}
		for _, object := range objects {
			for _, verb := range verbsOf[object] {
				for _, name := range asked {
					r := core.Right{Verb: verb, Object: object, Name: name}
					if got, want := rights.Allows(r), allowed(all, r); got != want {
						t.Fatalf("%v is allowed: %v, want %v", r, got, want)
					}
				}
			}
		}
	})
}

func TestReservedStreamsAreInNoNameOfStreams(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		stream string
		grant  Grant
		want   bool
	}{
		{"kv/prices", grant([]core.Verb{core.Read}, core.Streams), false},
		{"run/1", grant([]core.Verb{core.Read}, core.Streams), false},
		{"edri/audit", grant([]core.Verb{core.Read}, objects...), false},
		{"kv/prices", grant([]core.Verb{core.Read}, core.Keys), true},
		{"kv/prices", Grant{[]core.Verb{core.Read}, map[core.Object][]string{core.Keys: {"prices/*"}}}, true},
		{"kv/prices", Grant{[]core.Verb{core.Read}, map[core.Object][]string{core.Keys: {"prices/a*", "prices"}}}, false},
		{"kv/prices", Grant{[]core.Verb{core.Write}, map[core.Object][]string{core.Keys: {"prices/*"}}}, false},
		{"run/1", grant([]core.Verb{core.Read}, core.Workflows), true},
		{"run/1", Grant{[]core.Verb{core.Read}, map[core.Object][]string{core.Workflows: {"fulfil"}}}, false},
	} {
		r := Rights{roles: []matcher{compile([]Grant{tc.grant})}}
		if got := r.Allows(core.Right{Verb: core.Read, Object: core.Streams, Name: tc.stream}); got != tc.want {
			t.Errorf("%v may read %s: %v, want %v", tc.grant, tc.stream, got, tc.want)
		}
	}
}

// crowded has a principal with three roles of a hundred names each.
func crowded() *Access {
	a := New()
	next := *a.known.Load()
	next.bindings = map[string][]string{"token/busy": {"r0", "r1", "r2"}}
	for i := range 3 {
		g := Grant{May: []core.Verb{core.Append, core.Read}, Names: map[core.Object][]string{}}
		for k := range 50 {
			g.Names[core.Streams] = append(g.Names[core.Streams], fmt.Sprintf("tenant-%d-%d/*", i, k), fmt.Sprintf("whole-%d-%d", i, k))
		}
		next.roles = with(next.roles, fmt.Sprint("r", i), compile([]Grant{g}), true)
	}
	next.combine()
	a.known.Store(&next)
	return a
}

var last = core.Right{Verb: core.Append, Object: core.Streams, Name: "tenant-2-37/orders/4711"}

func TestACheckAllocatesNothing(t *testing.T) {
	a := crowded()
	ok := true
	allocs := testing.AllocsPerRun(1000, func() {
		rights, _ := a.Of("token/busy")
		ok = ok && rights.Allows(last) && !rights.Allows(core.Right{Verb: core.Read, Object: core.Streams, Name: "kv/prices"})
	})
	if allocs != 0 || !ok {
		t.Errorf("a check allocates %v times, and is right: %v", allocs, ok)
	}
}

func BenchmarkCheck(b *testing.B) {
	a := crowded()
	b.ReportAllocs()
	for b.Loop() {
		if rights, _ := a.Of("token/busy"); !rights.Allows(last) {
			b.Fatal("denied")
		}
	}
}

// BenchmarkTokens finds the holder of a token and his right, beside many others.
func BenchmarkTokens(b *testing.B) {
	for _, size := range []int{1, MaxTokens} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			a := crowded()
			next := *a.known.Load()
			for i := range size {
				t := Token{Hash: HashToken(fmt.Sprint(TokenPrefix, i)), Name: "busy"}
				next.tokens.set(t, true)
			}
			for i := range size / 100 {
				next.roles[fmt.Sprint("other", i)] = matcher{}
			}
			a.known.Store(&next)
			b.ReportAllocs()
			for b.Loop() {
				t, ok := a.Token(TokenPrefix+"0", time.Time{})
				if rights, _ := a.Of(t.Principal()); !ok || !rights.Allows(last) {
					b.Fatal("denied")
				}
			}
		})
	}
}
