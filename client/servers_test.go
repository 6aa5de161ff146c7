package client

import (
	"crypto/tls"
	"slices"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
)

func TestServersAreNamedInShort(t *testing.T) {
	for short, want := range map[string]string{
		"10.0.0.1": "http://10.0.0.1:7420", " edri.local ": "http://edri.local:7420", "edri.local:80": "http://edri.local:80",
		"[::1]": "http://[::1]:7420", "fd00::3": "http://[fd00::3]:7420", "edri.local/base/": "http://edri.local:7420/base",
		"http://edri.local": "http://edri.local", "https://edri.local/": "https://edri.local",
		"unix:/var/lib/edri/admin.sock": "unix:/var/lib/edri/admin.sock", "unix:///var/lib/admin.sock": "unix:/var/lib/admin.sock",
		"unix:node/admin.sock": "unix:node/admin.sock",
	} {
		if got, err := (Config{}).normaliseServer(short); err != nil || got != want {
			t.Errorf("%q: %q, %v, want %q", short, got, err, want)
		}
	}
}

func TestWithTLSServersAreNamedByHTTPS(t *testing.T) {
	t.Parallel()
	cfg, err := Config{Servers: []string{"10.0.0.1", "http://10.0.0.2:7420"}, TLS: func() (*tls.Config, error) { return nil, nil }}.normalised()
	if err != nil || !slices.Equal(cfg.Servers, []string{"https://10.0.0.1:7420", "http://10.0.0.2:7420"}) {
		t.Errorf("got %q, %v", cfg.Servers, err)
	}
	for named, want := range map[string]string{
		"http://10.0.0.1:7420": "https://10.0.0.1:7420", "http://10.0.0.2:7420": "http://10.0.0.2:7420",
		"http://10.0.0.3:7420": "https://10.0.0.3:7420", "https://10.0.0.2:7420": "https://10.0.0.2:7420",
	} {
		if got, err := cfg.memberURL(named); err != nil || got != want {
			t.Errorf("member %s: %q, %v, want %q", named, got, err, want)
		}
	}
	if cfg, err = (Config{TLS: cfg.TLS}).normalised(); err != nil || cfg.Servers[0] != "https://127.0.0.1:7420" {
		t.Errorf("by default %q, %v", cfg.Servers, err)
	}
}

// A client that was told of one node finds the others after that one is gone.
func TestMembersAreAskedOnceTheConfiguredIsGone(t *testing.T) {
	s := newServers(Config{Servers: []string{"http://10.0.0.1:7420"}}, callers{})
	s.learn([]*edriv1.Member{
		{ApiUrl: "http://10.0.0.1:7420"}, {ApiUrl: ""}, {ApiUrl: "http://10.0.0.2:7420"}, {ApiUrl: "http://10.0.0.3:7420"},
	})
	for _, want := range []string{
		"http://10.0.0.1:7420", "http://10.0.0.2:7420", "http://10.0.0.3:7420", "http://10.0.0.1:7420",
	} {
		n := s.any()
		if n.url != want {
			t.Fatalf("asks %s, want %s", n.url, want)
		}
		s.failedAt(n)
	}

	s.learn([]*edriv1.Member{{ApiUrl: "http://10.0.0.3:7420"}}) // 2, which was next, is no member any more
	s.failedAt(s.any())
	if n := s.towardsLeader(); n.url != "http://10.0.0.3:7420" {
		t.Errorf("asks %s, want the last member", n.url)
	}
}
