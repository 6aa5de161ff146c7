package nodes

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/transport"
)

// A client that was told of one node finds the others after that one is gone.
func TestMembersAreAskedOnceTheConfiguredIsGone(t *testing.T) {
	s := newServers(transport.Addresses{Servers: []string{"http://10.0.0.1:7420"}}, transport.Clients{})
	s.learn([]*edriv1.Member{
		{ApiUrl: "http://10.0.0.1:7420"}, {ApiUrl: ""}, {ApiUrl: "http://10.0.0.2:7420"}, {ApiUrl: "http://10.0.0.3:7420"},
	})
	for _, want := range []string{
		"http://10.0.0.1:7420", "http://10.0.0.2:7420", "http://10.0.0.3:7420", "http://10.0.0.1:7420",
	} {
		n := s.Any()
		if n.URL != want {
			t.Fatalf("asks %s, want %s", n.URL, want)
		}
		s.failedAt(n)
	}

	s.learn([]*edriv1.Member{{ApiUrl: "http://10.0.0.3:7420"}}) // 2, which was next, is no member any more
	s.failedAt(s.Any())
	if n := s.TowardsLeader(); n.URL != "http://10.0.0.3:7420" {
		t.Errorf("asks %s, want the last member", n.URL)
	}
}
