//go:build linux

package deploy

import (
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
)

func TestTheChartRestoresFromABucket(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	s := newSite(t)
	store, err := objects.OpenExisting(scratch(t), objects.S3Config{})
	must(t, err)
	port, err := net.Listen("tcp", gateway+":9000")
	must(t, err)
	go http.Serve(port, objectstest.Handler(store)) // ends with the sandbox

	s.follow(t, "Install with edri certs")
	s.follow(t, "Connect")
	commands := s.chapter(t, "Archive on Kubernetes")
	s.run(t, "kill $forward", "echo '"+objectstest.Secret+"' >bucket.key",
		"sed -i 's|https://s3.example.org|http://"+port.Addr().String()+"|' archive.yaml", "grep "+gateway+" archive.yaml")
	s.run(t, commands...)
	s.run(t, "(! "+upgrade+"--set restore.enabled=true) 2>&1 | grep 'only for helm install'")
	l := startLoad(t, filepath.Join(s.dir, "certs/admin"), "edri.shop.svc")
	l.stop(t)
	l.isArchived(t)

	s.follow(t, "Restore from the archive")
	l.isStoredAt(t, hostOf("edri-0"), hostOf("edri-1"), hostOf("edri-2"))
	l.isArchived(t)
}
