package client

import (
	"crypto/tls"
	"slices"
	"testing"
)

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
		if got, err := cfg.addresses().MemberURL(named); err != nil || got != want {
			t.Errorf("member %s: %q, %v, want %q", named, got, err, want)
		}
	}
	if cfg, err = (Config{TLS: cfg.TLS}).normalised(); err != nil || cfg.Servers[0] != "https://127.0.0.1:7420" {
		t.Errorf("by default %q, %v", cfg.Servers, err)
	}
}
