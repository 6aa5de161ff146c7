package pki

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Kind tells nodes from clients among the holders of certificates.
type Kind string

// The kinds of holders.
const (
	Node   Kind = "node"
	Client Kind = "client"
)

// scheme is that of the URIs in certificates.
const scheme = "edri"

// Holder is whom a certificate names.
type Holder struct {
	Kind Kind
	Name string
}

// String returns the holder as certificates have it, such as edri://node/n1.
func (h Holder) String() string { return h.uri().String() }

func (h Holder) uri() *url.URL {
	return &url.URL{Scheme: scheme, Host: string(h.Kind), Path: "/" + h.Name}
}

// HolderOf returns whom a certificate names; false: another authority's certificate, or one
// that names more than one holder.
func HolderOf(cert *x509.Certificate) (h Holder, ok bool) {
	for _, u := range cert.URIs {
		kind, name := Kind(u.Host), strings.TrimPrefix(u.Path, "/")
		if u.Scheme != scheme || kind != Node && kind != Client || name == "" {
			continue
		}
		if ok {
			return Holder{}, false
		}
		h, ok = Holder{kind, name}, true
	}
	return h, ok
}

// ForeignName names the holder of another authority's certificate. That is its common name. Without one it
// is the first alternative name that fits: a URI, as SPIFFE has them, a DNS name, an email address or an
// IP address. Without any it is the hash of the key, so that two holders never share the empty name.
func ForeignName(cert *x509.Certificate, fits func(name string) bool) string {
	if cert.Subject.CommonName != "" {
		return cert.Subject.CommonName
	}
	var names []string
	for _, u := range cert.URIs {
		names = append(names, u.String())
	}
	names = slices.Concat(names, cert.DNSNames, cert.EmailAddresses)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	for _, name := range names {
		if name != "" && fits(name) {
			return name
		}
	}
	return fmt.Sprintf("key:%x", KeyHash(cert))
}

// KeyHash names the key of a certificate.
func KeyHash(cert *x509.Certificate) [sha256.Size]byte {
	return sha256.Sum256(cert.RawSubjectPublicKeyInfo)
}
