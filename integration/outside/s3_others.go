package outside

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/objects"
)

// SeaweedFS runs that S3 server until the test ends. make buckets installs it.
func SeaweedFS(t TB) S3Server {
	t.Helper()
	path, err := find("buckets", "weed")
	check(t, err)
	dir := t.TempDir()
	args := []string{"server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.volumeSizeLimitMB=64", "-volume.max=30", "-s3", "-s3.port.iceberg=0",
		"-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"}
	var port string
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		port = freePort(t)
		args = append(args, "-"+part+".port="+port, "-"+part+".port.grpc="+freePort(t))
	}
	s := S3Server{URL: "http://127.0.0.1:" + port, Bucket: "lake", AccessKey: "edri", SecretKey: rand.Text()}
	cmd := command(dir, path, args...)
	cmd.Env = append(cmd.Env, s.Env()...)
	stop, err := serve(cmd, syscall.SIGKILL, s.takesObjects) // the first object creates the bucket
	check(t, err)
	t.Cleanup(stop)
	return s
}

const garageSettings = `metadata_dir = "meta"
data_dir = "data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:%[1]s"
rpc_public_addr = "127.0.0.1:%[1]s"
rpc_secret = "%[2]s"
[s3_api]
s3_region = "garage"
api_bind_addr = "127.0.0.1:%[3]s"
`

// Garage runs that S3 server until the test ends. make buckets installs it.
func Garage(t TB) S3Server {
	t.Helper()
	path, err := find("buckets", "garage")
	check(t, err)
	dir, port := t.TempDir(), freePort(t)
	s := S3Server{URL: "http://127.0.0.1:" + port, Bucket: "lake", AccessKey: "GK" + randomHex(12), SecretKey: randomHex(32)}
	check(t, os.WriteFile(filepath.Join(dir, "garage.toml"), fmt.Appendf(nil, garageSettings, freePort(t), randomHex(32), port), 0o600))
	garage := func(line string) error {
		if out, err := command(dir, path, strings.Fields("-c garage.toml "+line)...).CombinedOutput(); err != nil {
			return fmt.Errorf("garage %s: %w\n%s", line, err, out)
		}
		return nil
	}
	stop, err := serve(command(dir, path, "-c", "garage.toml", "server"), syscall.SIGKILL, func() error { return garage("status") })
	check(t, err)
	t.Cleanup(stop)
	node, err := os.ReadFile(filepath.Join(dir, "meta", "node_key.pub"))
	check(t, err)
	check(t, garage("layout assign --zone here --capacity 1G "+hex.EncodeToString(node)))
	check(t, garage("layout apply --version 1"))
	check(t, garage("bucket create "+s.Bucket))
	check(t, garage("key import --yes "+s.AccessKey+" "+s.SecretKey))
	check(t, garage("bucket allow --read --write --key "+s.AccessKey+" "+s.Bucket))
	return s
}

func (s S3Server) takesObjects() error {
	store, err := objects.Open("s3://"+s.Bucket, objects.S3Config{Endpoint: s.URL, Region: "us-east-1", AccessKey: s.AccessKey, SecretKey: s.SecretKey})
	if err != nil {
		return err
	}
	ctx := context.Background()
	return errors.Join(store.Put(ctx, "ready", strings.NewReader("x"), 1), store.Delete(ctx, "ready"))
}

func freePort(t TB) string {
	t.Helper()
	address, err := freeport.Address()
	check(t, err)
	_, port, err := net.SplitHostPort(address)
	check(t, err)
	return port
}

func randomHex(bytes int) string {
	random := make([]byte, bytes)
	rand.Read(random)
	return hex.EncodeToString(random)
}
