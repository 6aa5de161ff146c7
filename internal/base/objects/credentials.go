package objects

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/base/textfile"
)

// RoleSecret is the name that stands for the role of the machine, container or pod at AWS. It names no file.
const RoleSecret = "aws"

// ErrNoCredentials says that the access key or the secret key of a bucket is missing.
var ErrNoCredentials = errors.New("a bucket needs an access key and a secret key")

// S3Config says how to reach a bucket. The parameters of the bucket's URL win.
type S3Config struct {
	Endpoint string // the server's URL; default Amazon's
	Region   string // default: the server is asked

	AccessKey, SecretKey string
	SessionToken         string // of temporary keys

	secretName string // if set, it replaces the keys
	readSecret func() (string, error)
	secretErr  error // why the name is not valid
}

// FromEnvironment takes the server and the keys from the variables that Amazon's tools use.
func FromEnvironment() S3Config {
	return S3Config{
		Endpoint:     cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL")),
		Region:       cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		AccessKey:    os.Getenv("AWS_ACCESS_KEY_ID"),
		SecretKey:    os.Getenv("AWS_SECRET_ACCESS_KEY"),
		SessionToken: os.Getenv("AWS_SESSION_TOKEN"),
	}
}

// WithSecret takes the keys from a node's secret, which each call reads anew. The name may be RoleSecret.
// It may be empty for a folder.
func WithSecret(dir secrets.Dir, name string) S3Config {
	read := func() (string, error) { return dir.Read(name) }
	return S3Config{secretName: name, readSecret: read, secretErr: secrets.CheckName(name)}
}

// WithSecretFile is WithSecret for a command, whose user gives a path. Without a path it is FromEnvironment.
func WithSecretFile(path string) S3Config {
	cfg := FromEnvironment()
	cfg.secretName = path
	cfg.readSecret = func() (string, error) {
		text, err := os.ReadFile(path)
		if err == nil {
			text, err = textfile.Decode(text)
		}
		return strings.TrimSpace(string(text)), err
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		cfg.readSecret = sync.OnceValues(cfg.readSecret) // a pipe gives its text only once
	}
	return cfg
}

// keys is the content of a secret.
type keys struct {
	access, secret, session string
	authorities             string // PEM; empty for the system's
}

// parseKeys reads the format that the package's doc shows. No error quotes the text.
func parseKeys(text string) (keys, error) {
	var k keys
	if at := strings.Index(text, "-----BEGIN"); at >= 0 {
		k.authorities = text[at:]
		text = text[:at]
	}
	fields := map[string]*string{"AWS_ACCESS_KEY_ID": &k.access, "AWS_SECRET_ACCESS_KEY": &k.secret, "AWS_SESSION_TOKEN": &k.session}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == '[' {
			continue
		}
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name = strings.ToUpper(strings.TrimSpace(name))
		field := fields[name]
		switch {
		case field == nil:
			return k, fmt.Errorf("line %d must begin with AWS_ACCESS_KEY_ID=, AWS_SECRET_ACCESS_KEY= or AWS_SESSION_TOKEN=", i+1)
		case *field != "":
			return k, fmt.Errorf("line %d sets %s a second time", i+1, name)
		}
		*field = strings.Trim(strings.TrimSpace(value), `"'`)
	}
	if k.access == "" || k.secret == "" {
		return k, errors.New("the file must begin with the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=..., before any certificate")
	}
	return k, nil
}

// roots returns the authorities that may sign the server's certificate, or nil for the system's.
func (k keys) roots() (*x509.CertPool, error) {
	if k.authorities == "" {
		return nil, nil
	}
	pool := x509.NewCertPool()
	for rest := []byte(k.authorities); len(rest) > 0; {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		if block == nil {
			return nil, errors.New("only whole certificates in PEM may follow the keys")
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		pool.AddCert(certificate)
	}
	return pool, nil
}

// role gets temporary keys from AWS, and renews them before they end. The environment says where to ask.
type role struct{ credentials.IAM }

func newRole() *role {
	r := &role{}
	switch {
	case os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		r.Endpoint = os.Getenv("AWS_ENDPOINT_URL_STS")
	case os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") == "" && os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") == "":
		r.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}
	return r
}

// RetrieveWithCredContext implements credentials.Provider.
func (r *role) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	value, err := r.IAM.RetrieveWithCredContext(cc)
	if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the answer has no keys") // the library would go on as anonymous
	}
	if err != nil {
		// Not wrapped: a missing token file must not look like a missing object.
		return value, fmt.Errorf("ask AWS for this machine's role: %v", err)
	}
	return value, nil
}
