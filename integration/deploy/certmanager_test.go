//go:build linux

package deploy

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"net/url"
	"time"
)

const certManager = "/apis/cert-manager.io/v1/namespaces/" + namespace

type certificate struct {
	Spec struct {
		SecretName, CommonName, Duration    string
		IsCA                                bool
		IssuerRef                           struct{ Name string }
		URIs, DNSNames, IPAddresses, Usages []string
	}
}

// issueCertificates plays cert-manager: it makes the secret of each Certificate that lacks one.
func (k *kubelet) issueCertificates() {
	k.repeat(func() {
		for _, c := range list[certificate](k.controlPlane, certManager+"/certificates") {
			if _, err := k.secret(c.Spec.SecretName); err == nil {
				continue
			}
			data, err := k.issue(c)
			if err == nil {
				err = k.call("POST", core+"/secrets", object{"metadata": object{"name": c.Spec.SecretName}, "type": "kubernetes.io/tls", "data": data}, nil)
			}
			if err != nil {
				k.t.Logf("the secret %s waits: %v", c.Spec.SecretName, err)
			}
		}
	})
}

func (k *kubelet) issue(c certificate) (map[string][]byte, error) {
	var issuer struct {
		Spec struct{ CA *struct{ SecretName string } }
	}
	template, err := c.template()
	key, keyErr := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err := errors.Join(err, keyErr, k.call("GET", certManager+"/issuers/"+c.Spec.IssuerRef.Name, nil, &issuer)); err != nil {
		return nil, err
	}
	parent, signer, trusted := template, crypto.PrivateKey(key), []byte(nil)
	if issuer.Spec.CA != nil {
		data, err := k.secret(issuer.Spec.CA.SecretName)
		pair, pairErr := tls.X509KeyPair(data["tls.crt"], data["tls.key"])
		if err := cmp.Or(err, pairErr); err != nil {
			return nil, err
		}
		parent, signer, trusted = pair.Leaf, pair.PrivateKey, data["tls.crt"]
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	private, keyErr := x509.MarshalECPrivateKey(key)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	if trusted == nil {
		trusted = text
	}
	return map[string][]byte{"ca.crt": trusted, "tls.crt": text, "tls.key": pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: private})},
		errors.Join(err, keyErr)
}

func (c certificate) template() (*x509.Certificate, error) {
	lifetime, err := time.ParseDuration(cmp.Or(c.Spec.Duration, "2160h"))
	t := &x509.Certificate{
		Subject: pkix.Name{CommonName: c.Spec.CommonName}, DNSNames: c.Spec.DNSNames, NotBefore: time.Now(), NotAfter: time.Now().Add(lifetime),
		IsCA: c.Spec.IsCA, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
	}
	if t.IsCA {
		t.KeyUsage |= x509.KeyUsageCertSign
	}
	for _, text := range c.Spec.URIs {
		uri, parseErr := url.Parse(text)
		t.URIs, err = append(t.URIs, uri), errors.Join(err, parseErr)
	}
	for _, address := range c.Spec.IPAddresses {
		t.IPAddresses = append(t.IPAddresses, net.ParseIP(address))
	}
	for _, name := range c.Spec.Usages {
		if usage, ok := map[string]x509.ExtKeyUsage{"server auth": x509.ExtKeyUsageServerAuth, "client auth": x509.ExtKeyUsageClientAuth}[name]; ok {
			t.ExtKeyUsage = append(t.ExtKeyUsage, usage)
		}
	}
	return t, err
}
