package sdk_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
)

// companyCertificate is a certificate that `edri certs` did not make.
type companyCertificate struct {
	*x509.Certificate
	key             crypto.Signer
	certPEM, keyPEM string
}

// signCompanyCertificate makes a certificate for 127.0.0.1. Without a parent, it signs itself.
func signCompanyCertificate(t *testing.T, name string, authority bool, parent *companyCertificate, key crypto.Signer) *companyCertificate {
	t.Helper()
	var err error
	if key == nil {
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		harness.Must(t, err)
	}
	c := &companyCertificate{key: key, Certificate: &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: authority, BasicConstraintsValid: true, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}}
	if parent == nil {
		parent = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c.Certificate, parent.Certificate, key.Public(), parent.key)
	harness.Must(t, err)
	c.Certificate, err = x509.ParseCertificate(der)
	harness.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	harness.Must(t, err)
	c.certPEM = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	c.keyPEM = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	return c
}

// takesFolders shows each folder to a server that answers Keys/Get with the name of its caller.
func (d sdkDriver) takesFolders(t *testing.T) {
	shortKey, err := rsa.GenerateKey(rand.Reader, 1024)
	harness.Must(t, err)
	root := signCompanyCertificate(t, "root", true, nil, nil)
	team := signCompanyCertificate(t, "team", true, root, nil)
	node := signCompanyCertificate(t, "n1", false, team, nil)
	shop := signCompanyCertificate(t, "shop", false, team, nil)
	till := signCompanyCertificate(t, "till", false, team, shortKey)

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := "nobody"
		if shown := r.TLS.PeerCertificates; len(shown) > 0 {
			name = shown[0].Subject.CommonName
		}
		json.NewEncoder(w).Encode(map[string]any{"version": "0.8", "key": "caller", "revision": "1", "value": []byte(name)})
	}))
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{node.Raw, team.Raw}, PrivateKey: node.key}},
		ClientAuth:   tls.VerifyClientCertIfGiven, ClientCAs: x509.NewCertPool(),
	}
	server.TLS.ClientCAs.AddCert(team.Certificate)
	server.StartTLS()
	defer server.Close()

	windows := func(text string) string { return strings.ReplaceAll("# Büro \xff\n"+text, "\n", "\r\n") }
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"only a root":           {map[string]string{"ca.crt": root.certPEM}, "nobody"},
		"an intermediate":       {map[string]string{"ca.crt": team.certPEM, "client.crt": shop.certPEM, "client.key": shop.keyPEM}, "shop"},
		"the node's own":        {map[string]string{"ca.crt": node.certPEM}, "nobody"},
		"a node's folder":       {map[string]string{"ca.crt": root.certPEM, "node.crt": node.certPEM, "node.key": node.keyPEM}, "n1"},
		"a short key":           {map[string]string{"ca.crt": root.certPEM, "client.crt": till.certPEM, "client.key": till.keyPEM}, "till"},
		"key and chain at once": {map[string]string{"ca.crt": root.certPEM, "client.crt": shop.keyPEM + shop.certPEM + team.certPEM, "client.key": shop.certPEM + shop.keyPEM}, "shop"},
		"comments and CRLF":     {map[string]string{"ca.crt": windows(shop.certPEM) + windows(root.certPEM), "client.crt": windows(shop.certPEM), "client.key": windows(shop.keyPEM)}, "shop"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for file, text := range c.files {
				harness.Must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600))
			}
			source, err := client.TLSFolder(dir)
			harness.Must(t, err)
			config, err := source()
			harness.Must(t, err)
			conn, err := tls.Dial("tcp", server.Listener.Addr().String(), config)
			harness.Must(t, err) // edri takes the folder
			conn.Close()
			if got := d.with("EDRI_URL="+server.URL, "EDRI_TLS="+dir).call(t, "get", "caller"); got != c.want+"\n" {
				t.Errorf("got %q, want %s", got, c.want)
			}
		})
	}
}
