package remote

import "testing"

func TestCallersOfOneNetworkCountAsOne(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]string{
		"10.0.0.1:80":                "10.0.0.1",
		"[::ffff:10.0.0.1]:80":       "10.0.0.1",
		"[2001:db8:1:2:3:4:5:6]:80":  "2001:db8:1:2::",
		"[2001:db8:1:2:ffff::1]:443": "2001:db8:1:2::",
		"[::1]:80":                   "::1",
		"[fe80::1%eth0]:80":          "fe80::1",
		"@":                          "invalid IP",
		"":                           "invalid IP",
	} {
		if got := Network(Address(address)).String(); got != want {
			t.Errorf("%q counts as %s, want %s", address, got, want)
		}
	}
}
