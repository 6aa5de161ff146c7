package outside

import (
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// S3Server is a running server with a bucket, which is empty at first.
type S3Server struct {
	URL, Bucket, AccessKey, SecretKey string

	dir  string
	stop func()
}

// S3 runs MinIO until the test ends.
func S3(t TB) S3Server {
	t.Helper()
	s := S3Server{URL: "http://127.0.0.1:" + freePort(t), Bucket: "lake", AccessKey: "edri", dir: t.TempDir()}
	check(t, os.MkdirAll(filepath.Join(s.dir, "data", s.Bucket), 0o700))
	s.start(t)
	return s
}

// ChangeKey restarts MinIO with a new secret key. The objects stay, and the old key is refused.
func (s *S3Server) ChangeKey(t TB) {
	t.Helper()
	s.stop()
	s.start(t)
}

func (s *S3Server) start(t TB) {
	t.Helper()
	s.SecretKey = rand.Text()
	cmd := command(s.dir, Program(t, "minio"), "server", "--quiet", "--address", strings.TrimPrefix(s.URL, "http://"), filepath.Join(s.dir, "data"))
	cmd.Env = append(cmd.Env, "MINIO_ROOT_USER="+s.AccessKey, "MINIO_ROOT_PASSWORD="+s.SecretKey,
		"MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off",
		"MINIO_CI_CD=on") // reserves less memory
	var err error
	s.stop, err = serve(cmd, syscall.SIGKILL, s.ready)
	check(t, err)
	t.Cleanup(s.stop)
}

// Secret returns the text of a secret's file with the keys.
func (s S3Server) Secret() string {
	return "AWS_ACCESS_KEY_ID=" + s.AccessKey + "\nAWS_SECRET_ACCESS_KEY=" + s.SecretKey + "\n"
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
