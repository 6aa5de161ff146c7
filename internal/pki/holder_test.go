package pki

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/url"
	"testing"
)

func TestACertificateWithoutACommonNameHasANameOfItsOwn(t *testing.T) {
	t.Parallel()
	spiffe := []*url.URL{{Scheme: "spiffe", Host: "shop", Path: "/billing"}}
	bare := &x509.Certificate{RawSubjectPublicKeyInfo: []byte("key")}
	for want, cert := range map[string]*x509.Certificate{
		"ann":                                {Subject: pkix.Name{CommonName: "ann"}, URIs: spiffe},
		"spiffe://shop/billing":              {URIs: spiffe, DNSNames: []string{"shop.svc"}},
		"billing.svc":                        {DNSNames: []string{"", "unfit", "billing.svc", "shop.svc"}},
		"ann@example.org":                    {EmailAddresses: []string{"ann@example.org"}},
		"10.0.0.7":                           {IPAddresses: []net.IP{{10, 0, 0, 7}}},
		fmt.Sprintf("key:%x", KeyHash(bare)): bare,
	} {
		if got := ForeignName(cert, func(name string) bool { return name != "unfit" }); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
