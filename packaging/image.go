package main

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the id of the image's user and group. Kubernetes checks runAsNonRoot only against a number.
const imageUser = 65532

// writeImage writes an image of one layer, in the format of `docker save`.
func (d *dist) writeImage(t target, binaries []file) error {
	return d.write(fmt.Sprintf("edri_%s_image_%s.tar", d.version, t.arch), func(w io.Writer) error {
		layer, err := d.imageLayer(binaries)
		if err != nil {
			return err
		}
		image, err := mutate.ConfigFile(empty.Image, d.imageConfig(t))
		if err != nil {
			return err
		}
		image, err = mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: d.time}, CreatedBy: "make dist"}})
		if err != nil {
			return err
		}
		tag, err := name.NewTag("edri:" + d.version)
		if err != nil {
			return err
		}
		return tarball.Write(tag, image, w)
	})
}

// imageConfig sets no EDRI_ variable, because a variable would override the user's file of settings.
func (d *dist) imageConfig(t target) *v1.ConfigFile {
	return &v1.ConfigFile{
		OS: t.os, Architecture: t.arch, Created: v1.Time{Time: d.time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint:   []string{"/usr/bin/edri-server"},
			Cmd:          []string{"run", "--config", "/etc/edri/edri.yaml"},
			Env:          []string{"PATH=/usr/bin", "HOME=/var/lib/edri"},
			User:         fmt.Sprintf("%d:%[1]d", imageUser),
			WorkingDir:   "/var/lib/edri",
			ExposedPorts: map[string]struct{}{"7420/tcp": {}, "7421/tcp": {}},
			StopSignal:   "SIGTERM",
			Labels: map[string]string{
				"org.opencontainers.image.title":       "edri",
				"org.opencontainers.image.description": summary,
				"org.opencontainers.image.version":     d.version,
				"org.opencontainers.image.revision":    d.revision,
				"org.opencontainers.image.created":     d.time.Format(time.RFC3339),
			},
		},
	}
}

// imageLayer has no time zones, because the binaries contain them.
func (d *dist) imageLayer(binaries []file) (v1.Layer, error) {
	settings, err := os.ReadFile(d.ownFile("edri.yaml"))
	if err != nil {
		return nil, err
	}
	files := append(under("usr/bin", binaries),
		file{path: "etc/edri/edri.yaml", mode: 0o644, data: settings},
		file{path: "etc/passwd", mode: 0o644, data: fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\nedri:x:%d:%[1]d::/var/lib/edri:/sbin/nologin\n", imageUser)},
		file{path: "etc/group", mode: 0o644, data: fmt.Appendf(nil, "root:x:0:\nedri:x:%d:\n", imageUser)},
		file{path: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, data: rootCertificates()},
		file{path: "usr/share/doc/edri/" + dependenciesFile, mode: 0o644, data: d.dependencies},
		file{path: "tmp", mode: 0o1777, folder: true},
		file{path: "var/backups/edri", mode: 0o750, folder: true, owner: imageUser}, // a new volume for the archive gets this owner
		file{path: "var/lib/edri", mode: 0o750, folder: true, owner: imageUser},
	)
	var compressed bytes.Buffer
	if err := writeTarGzip(&compressed, withFolders(files), d.time); err != nil {
		return nil, err
	}
	return tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(compressed.Bytes())), nil })
}

// rootCertificates returns Mozilla's roots as PEM. It leaves out the roots that Mozilla trusts
// only under a condition, because PEM cannot state one.
func rootCertificates() []byte {
	var text []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}
