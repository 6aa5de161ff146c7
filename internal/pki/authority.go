package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"time"
)

// Life is how long certificates last: people renew them by hand. No certificate lasts longer
// than its authority, so that this one has twice the time.
const (
	Life          = 5 * 365 * 24 * time.Hour
	AuthorityLife = 2 * Life
)

// backdated allows for clocks of nodes that are behind.
const backdated = time.Hour

// Authority signs certificates.
type Authority struct {
	Pair
}

// Pair is a certificate and its key.
type Pair struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
}

// NewAuthority makes an authority. Its number tells it from others of the same cluster.
func NewAuthority(now time.Time) (*Authority, error) {
	template, err := newTemplate(now)
	if err != nil {
		return nil, err
	}
	template.Subject.CommonName = fmt.Sprintf("edri authority %x", template.SerialNumber.Bytes()[:4])
	template.NotAfter = now.Add(AuthorityLife)
	template.IsCA, template.BasicConstraintsValid = true, true
	template.MaxPathLenZero = true // signs no other authority
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	pair, err := sign(template, template, key, key)
	return &Authority{pair}, err
}

// Issue makes a certificate with a new key. hosts are the names and addresses at which a
// node's clients reach it; a client has none.
func (a *Authority) Issue(h Holder, hosts []string, now time.Time) (Pair, error) {
	key, err := newKey()
	if err != nil {
		return Pair{}, err
	}
	return a.Certify(h, hosts, key, now)
}

// Certify makes a certificate for a key that its holder has.
func (a *Authority) Certify(h Holder, hosts []string, key crypto.Signer, now time.Time) (Pair, error) {
	template, err := newTemplate(now)
	if err != nil {
		return Pair{}, err
	}
	template.Subject.CommonName = h.Name
	template.URIs = []*url.URL{h.uri()}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if h.Kind == Node {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, host)
	}
	if end := a.Certificate.NotAfter; template.NotAfter.After(end) {
		template.NotAfter = end
	}
	return sign(template, a.Certificate, key, a.Key)
}

// Hostnames returns the names and addresses in a certificate.
func Hostnames(cert *x509.Certificate) []string {
	hosts := append([]string(nil), cert.DNSNames...)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

func newTemplate(now time.Time) (*x509.Certificate, error) {
	serial := make([]byte, 16)
	if _, err := rand.Read(serial); err != nil {
		return nil, fmt.Errorf("make a serial number: %w", err)
	}
	serial[0] = serial[0]&0x7f | 0x40 // positive, and always as long
	return &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial),
		Subject:      pkix.Name{Organization: []string{"edri"}},
		NotBefore:    now.Add(-backdated),
		NotAfter:     now.Add(Life),
	}, nil
}

func newKey() (crypto.Signer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}
	return key, nil
}

func sign(template, parent *x509.Certificate, key, by crypto.Signer) (Pair, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), by)
	if err != nil {
		return Pair{}, fmt.Errorf("sign certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return Pair{}, fmt.Errorf("read the signed certificate: %w", err)
	}
	return Pair{cert, key}, nil
}
