package objects_test

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/base/slow"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// tellSigner refuses each request, with a message that has the access key and the session's token.
func tellSigner(w http.ResponseWriter, r *http.Request) {
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	key, _, _ := strings.Cut(credential, "/")
	w.WriteHeader(http.StatusForbidden)
	fmt.Fprintf(w, "<Error><Code>AccessDenied</Code><Message>signed by %s %s.</Message></Error>", key, r.Header.Get("X-Amz-Security-Token"))
}

func wantFailure(t *testing.T, store objects.Store, want string) {
	t.Helper()
	err := store.Delete(t.Context(), "x")
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(strings.ToLower(err.Error()), "hush") || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestEachCallReadsTheSecret(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(tellSigner))
	defer server.Close()
	dir := t.TempDir()
	store := open(t, objectstest.Place(server.URL), objects.WithSecret(secrets.Dir(dir), "key"))
	wantFailure(t, store, "create "+filepath.Join(dir, "key"))
	for _, c := range []struct{ secret, want string }{
		{"AWS_ACCESS_KEY_ID=one\nAWS_SECRET_ACCESS_KEY=hush", "signed by one ."},
		{"[default]\r\naws_access_key_id = two\r\naws_secret_access_key = hush\r\naws_session_token = t==\r\n", "signed by two t==."},
		{"hush:hush", "line 1 must begin with"},
		{"AWS_ACCESS_KEY_ID=one", "AWS_SECRET_ACCESS_KEY=..."},
		{objectstest.Secret + "[other]\n" + objectstest.Secret, "line 4 sets AWS_ACCESS_KEY_ID a second time"},
		{objectstest.Secret + "-----BEGIN hush", "only whole certificates"},
		{"# new\nexport AWS_ACCESS_KEY_ID='three'\nexport AWS_SECRET_ACCESS_KEY=\"hush\"", "signed by three ."},
	} {
		write(t, filepath.Join(dir, "key"), c.secret)
		wantFailure(t, store, c.want)
	}
	for _, name := range []string{"", "../key"} {
		if _, err := objects.Open(objectstest.Place(server.URL), objects.WithSecret(secrets.Dir(dir), name)); err == nil {
			t.Errorf("the secret %q: no error", name)
		}
	}
}

func TestASecretNamesAPrivateAuthority(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	server := httptest.NewTLSServer(http.HandlerFunc(tellSigner))
	defer server.Close()
	path := filepath.Join(t.TempDir(), "key")
	store := open(t, objectstest.Place(server.URL), objects.WithSecretFile(path))
	write(t, path, objectstest.Secret+string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	wantFailure(t, store, "signed by test")
	write(t, path, objectstest.Secret)
	wantFailure(t, store, "certificate")
}

// The mock's keys have already ended, so each call must ask again.
func TestARoleIsAskedForAndRenewed(t *testing.T) {
	slow.Test(t)
	var asked atomic.Int32
	mux := http.NewServeMux()
	mux.HandleFunc("/archive/", tellSigner)
	mux.HandleFunc("/latest/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "node") })
	const rolePath = "/latest/meta-data/iam/security-credentials/node"
	mux.HandleFunc(rolePath, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":"role%d","SecretAccessKey":"hush","Token":"t","Expiration":"2001-01-01T00:00:00Z"}`, asked.Add(1))
	})
	mux.HandleFunc("/sts", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>role%d</AccessKeyId><SecretAccessKey>hush</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2001-01-01T00:00:00Z</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, asked.Add(1))
	})
	mux.HandleFunc("/empty", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
	mock := httptest.NewServer(mux)
	defer mock.Close()
	token := filepath.Join(t.TempDir(), "token")
	write(t, token, "jwt")

	for _, c := range []struct{ variable, value, failure string }{
		{"AWS_EC2_METADATA_SERVICE_ENDPOINT", mock.URL + "/", ""},
		{"AWS_CONTAINER_CREDENTIALS_FULL_URI", mock.URL + rolePath, ""},
		{"AWS_WEB_IDENTITY_TOKEN_FILE", token, ""},
		{"AWS_WEB_IDENTITY_TOKEN_FILE", token + "-missing", "ask AWS"},
		{"AWS_CONTAINER_CREDENTIALS_FULL_URI", mock.URL + "/empty", "has no keys"},
	} {
		for _, entry := range os.Environ() {
			if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
				t.Setenv(name, "")
			}
		}
		t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", mock.URL)
		t.Setenv("AWS_ENDPOINT_URL_STS", mock.URL+"/sts")
		t.Setenv(c.variable, c.value)
		store := open(t, objectstest.Place(mock.URL), objects.WithSecret("", objects.RoleSecret))
		objects.SetDial(store, func(address string) (net.Conn, error) {
			if address != mock.Listener.Addr().String() {
				return nil, fmt.Errorf("%s is not the mock", address)
			}
			return net.Dial("tcp", address)
		})
		if c.failure != "" {
			wantFailure(t, store, c.failure)
			continue
		}
		asked.Store(0)
		wantFailure(t, store, "signed by role1 t.")
		wantFailure(t, store, "signed by role2 t.")
	}
}

func TestACommandTakesItsKeysFromAnyPath(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(tellSigner))
	defer server.Close()
	pipe, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	fmt.Fprint(writer, objectstest.Secret)
	writer.Close()
	paths := []string{fmt.Sprint("/dev/fd/", pipe.Fd())}
	for _, name := range []string{".env", "my keys", objects.RoleSecret} {
		path := filepath.Join(t.TempDir(), name)
		write(t, path, objectstest.Secret)
		paths = append(paths, path)
	}
	for _, path := range paths {
		store := open(t, objectstest.Place(server.URL), objects.WithSecretFile(path))
		// Even a request for a role could reach only the mock.
		objects.SetDial(store, func(string) (net.Conn, error) { return net.Dial("tcp", server.Listener.Addr().String()) })
		for range 2 {
			wantFailure(t, store, "signed by test")
		}
	}
}
