package outside

import (
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"syscall"

	"github.com/edri-io/edri/internal/base/freeport"
)

// S3Server is a running MinIO with an empty bucket.
type S3Server struct{ URL, Bucket, AccessKey, SecretKey string }

// S3 runs an S3 server until the test ends.
func S3(t TB) S3Server {
	t.Helper()
	path := Program(t, "minio")
	address, err := freeport.Address()
	check(t, err)
	s := S3Server{URL: "http://" + address, Bucket: "lake", AccessKey: "edri", SecretKey: rand.Text()}
	dir := t.TempDir()
	check(t, os.MkdirAll(filepath.Join(dir, "data", s.Bucket), 0o700))
	cmd := command(dir, path, "server", "--quiet", "--address", address, filepath.Join(dir, "data"))
	cmd.Env = append(cmd.Env, "MINIO_ROOT_USER="+s.AccessKey, "MINIO_ROOT_PASSWORD="+s.SecretKey,
		"MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off",
		"MINIO_CI_CD=on") // reserves less memory
	stop, err := serve(cmd, syscall.SIGKILL, s.ready)
	check(t, err)
	t.Cleanup(stop)
	return s
}

// Env returns the environment of a client, as NAME=value.
func (s S3Server) Env() []string {
	return []string{"AWS_ENDPOINT_URL=" + s.URL, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=" + s.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.SecretKey, "AWS_SESSION_TOKEN="}
}

func (s S3Server) ready() error {
	client := http.Client{Timeout: readyWithin}
	response, err := client.Get(s.URL + "/minio/health/cluster")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}
