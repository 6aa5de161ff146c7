package transport

import "testing"

func TestServersAreNamedInShort(t *testing.T) {
	for short, want := range map[string]string{
		"10.0.0.1": "http://10.0.0.1:7420", " edri.local ": "http://edri.local:7420", "edri.local:80": "http://edri.local:80",
		"[::1]": "http://[::1]:7420", "fd00::3": "http://[fd00::3]:7420", "edri.local/base/": "http://edri.local:7420/base",
		"http://edri.local": "http://edri.local", "https://edri.local/": "https://edri.local",
		"unix:/var/lib/edri/admin.sock": "unix:/var/lib/edri/admin.sock", "unix:///var/lib/admin.sock": "unix:/var/lib/admin.sock",
		"unix:node/admin.sock": "unix:node/admin.sock",
	} {
		if got, err := (Addresses{}).Normalise(short); err != nil || got != want {
			t.Errorf("%q: %q, %v, want %q", short, got, err, want)
		}
	}
}
