package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// skopeo and umoci turn the image into a root and a process, as a container engine would.
func TestTheImageRunsTheTour(t *testing.T) {
	dir := tourFolder(t)
	run(t, dir, fmt.Sprintf(`
		archive=%s/edri_%s_image_%s.tar
		skopeo copy docker-archive:$archive:edri:%[2]s oci:layout:edri
		[ "$(skopeo inspect --format '{{.Os}}/{{.Architecture}}' oci:layout:edri)" = %[4]s ]
		umoci unpack --image layout:edri bundle
		[ "$(cd bundle/rootfs && find . ! -type d -perm /111 | sort | xargs)" = './usr/bin/edri ./usr/bin/edri-server' ]
		go build -trimpath -o bundle/rootfs/roots %[5]s`,
		inCheckout("dist"), checkout().version, host.arch, host, inCheckout("packaging/testdata/roots/main.go")))
	var bundle struct {
		Process struct {
			User      struct{ UID, GID int }
			Args, Env []string
			Cwd       string
		}
	}
	if err := json.Unmarshal(must(os.ReadFile(filepath.Join(dir, "bundle/config.json"))), &bundle); err != nil {
		t.Fatal(err)
	}
	p := bundle.Process
	if p.User.UID == 0 || p.User.GID == 0 {
		t.Fatalf("the image runs as %+v", p.User)
	}
	// The tour's shell, Python and curl stay outside. Its edri is the image's.
	run(t, dir, fmt.Sprintf(`
		root=$PWD/bundle/rootfs
		mkdir $root/proc $root/dev
		cp -a $root/var/lib/edri volume
		mkdir -m 700 volume/lost+found # as on a new disk
		mount --bind -o ro $root $root
		mount --bind volume $root/var/lib/edri
		mount -t proc proc $root/proc
		inside="env -i %s $(command -v unshare) --root $root --wd %s --setuid %d --setgid %d"
		$inside /roots
		$inside %s &
		node=$!
		(
			PATH=$root/usr/bin:$PATH
			%s
		)
		$inside edri schedule preview --cron '0 12 * * *' --zone Asia/Kathmandu --count 1 | grep -F -e +05:45 -e +0545
		$inside edri backup /var/lib/edri/backup.edri
		kill $node
		wait $node
		[ "$(stat -c %%u volume/node.json)" = %[3]d ]`,
		strings.Join(p.Env, " "), p.Cwd, p.User.UID, p.User.GID, strings.Join(p.Args, " "), tour()), offline...)
}
