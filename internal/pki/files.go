package pki

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// The names of files in a folder of certificates.
const (
	AuthorityFile    = "ca.crt"
	AuthorityKeyFile = "ca.key"
)

const (
	certificateBlock = "CERTIFICATE"
	keyBlock         = "PRIVATE KEY"
)

// Files are the paths of a certificate, its key, and the authorities that its holder trusts.
type Files struct {
	// Cert and Key are empty for a client that shows no certificate.
	Cert, Key string
	CA        string
}

// ErrNoCertificate says that a folder is no node's and no client's.
var ErrNoCertificate = errors.New("has no node.crt and no client.crt")

// In returns the files of a node's or a client's folder.
func In(dir string) (Files, error) {
	for _, kind := range []Kind{Node, Client} {
		f := FilesOf(dir, kind)
		_, err := os.Stat(f.Cert)
		switch {
		case err == nil:
			return f, nil
		case !errors.Is(err, fs.ErrNotExist):
			return Files{}, fmt.Errorf("look for certificates: %w", err)
		}
	}
	return Files{}, fmt.Errorf("%s %w", dir, ErrNoCertificate)
}

// FilesOf returns the paths in the folder of a holder of this kind.
func FilesOf(dir string, kind Kind) Files {
	return Files{
		Cert: filepath.Join(dir, string(kind)+".crt"),
		Key:  filepath.Join(dir, string(kind)+".key"),
		CA:   filepath.Join(dir, AuthorityFile),
	}
}

// AuthorityFiles returns the paths in the folder of an authority.
func AuthorityFiles(dir string) Files {
	return Files{Cert: filepath.Join(dir, AuthorityFile), Key: filepath.Join(dir, AuthorityKeyFile)}
}

// LoadKeyPair is tls.LoadX509KeyPair for files that may begin with a byte-order mark.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, err := readPEM(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := readPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// readPEM reads a file without its byte-order marks; joined files have several. It refuses UTF-16,
// because the other programs that share certificates with edri cannot read it.
func readPEM(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if bytes.Contains(text, []byte("B\x00E\x00G\x00I\x00N")) {
		return nil, fmt.Errorf("%s is UTF-16: save the file as UTF-8", path)
	}
	return bytes.ReplaceAll(text, []byte("\ufeff"), nil), err
}

// ReadPair reads a certificate with its key.
func ReadPair(certFile, keyFile string) (Pair, error) {
	pair, err := LoadKeyPair(certFile, keyFile)
	if err != nil {
		return Pair{}, fmt.Errorf("read certificate %s with its key: %w", certFile, err)
	}
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok {
		return Pair{}, fmt.Errorf("read certificate %s with its key: the key cannot sign", certFile)
	}
	return Pair{pair.Leaf, key}, nil
}

// ReadAuthority reads the authority in a folder.
func ReadAuthority(dir string) (*Authority, error) {
	at := AuthorityFiles(dir)
	pair, err := ReadPair(at.Cert, at.Key)
	if err == nil && !pair.Certificate.IsCA {
		err = fmt.Errorf("%s is no authority's certificate", at.Cert)
	}
	if err != nil {
		return nil, err
	}
	return &Authority{pair}, nil
}

// ReadCertificates reads a file of one or more certificates and nothing else.
func ReadCertificates(path string) ([]*x509.Certificate, error) {
	text, err := readPEM(path)
	if err != nil {
		return nil, fmt.Errorf("read certificates: %w", err)
	}
	list, err := parseCertificates(text)
	if err != nil {
		return nil, fmt.Errorf("read certificates of %s: %w", path, err)
	}
	return list, nil
}

func parseCertificates(text []byte) ([]*x509.Certificate, error) {
	var list []*x509.Certificate
	for {
		block, rest := pem.Decode(text)
		if block == nil {
			break
		}
		text = rest
		if block.Type != certificateBlock {
			return nil, fmt.Errorf("there is a %s", block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(list)+1, err)
		}
		list = append(list, cert)
	}
	if len(list) == 0 {
		return nil, errors.New("there is none")
	}
	return list, nil
}

// EncodeCertificates returns the text of a file of certificates.
func EncodeCertificates(list ...*x509.Certificate) []byte {
	var text []byte
	for _, cert := range list {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: cert.Raw})...)
	}
	return text
}

// EncodeKey returns the text of a file with a key.
func EncodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: keyBlock, Bytes: der}), nil
}
