package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/rpm"
)

// previousRelease is the commit of the release before this one. It had no packages.
const previousRelease = "7da67d52"

// format has the commands of a package manager.
type format struct {
	name                  string
	install               string // as the page shows it
	verify, keeps, remove string
	write                 func(*dist, target, []file) error
}

func formats() []format {
	shown := installBlocks("Packages")
	return []format{
		{"deb", shown[0], `[ -z "$(dpkg --verify edri)" ]`, `dpkg-query -W -f '${Conffiles}' edri | grep /etc/edri/edri.yaml`,
			"apt purge -y edri", (*dist).writeDeb},
		{"rpm", shown[1], "rpm --verify edri", `rpm -q --qf '[%{FILEFLAGS:fflags} %{FILENAMES}\n]' edri | grep -x 'cn /etc/edri/edri.yaml'`,
			"rpm -e edri", (*dist).writeRPM},
	}
}

// bootFor returns a machine on which rpm knows the programs that Debian has installed.
func bootFor(t *testing.T, f format) *machine {
	t.Helper()
	m := boot(t)
	if f.name == "rpm" {
		base := must(os.Create(filepath.Join(m.root, "base.rpm")))
		defer base.Close()
		info := nfpm.Info{Name: "base", Version: "1", Arch: "all", Overridables: nfpm.Overridables{Provides: []string{"/bin/sh", "/usr/sbin/useradd"}}}
		if err := rpm.DefaultRPM.Package(nfpm.WithDefaults(&info), base); err != nil {
			t.Fatal(err)
		}
		m.run(t, "sudo rpm -U /base.rpm")
	}
	return m
}

// nodeIsOfThisCommit asks the running process, and not the file.
func nodeIsOfThisCommit() string {
	return "\n/proc/$(systemctl show edri -P MainPID)/exe version | grep -F 'v" + checkout().version + " (revision " + checkout().revision + " of'\n"
}

func TestPackagesRunTheTourUpgradeAndLeaveTheData(t *testing.T) {
	for _, f := range formats() {
		t.Run(f.name, func(t *testing.T) {
			m, enable := bootFor(t, f), installBlocks("Packages")[2]
			m.run(t, f.install+f.verify+"\n"+f.keeps+`
				! systemctl is-active edri
				! systemctl is-enabled edri
				[ "$(stat -c '%U %G %a' /var/lib/edri /etc/edri/edri.yaml | xargs)" = 'edri edri 750 root edri 640' ]
				[ -z "$(ls -A /var/lib/edri)" ]
				ls /usr/share/man/man1/edri-server-run.1.gz /usr/share/bash-completion/completions/edri
				`+enable+nodeIsOfThisCommit()+`
				[ "$(ps=$(systemctl show edri -P MainPID); stat -c %U /proc/$ps)" = edri ]`)
			m.runTour(t)

			// The same programs, as the package of a later commit.
			later := &dist{source: checkout(), out: filepath.Join(m.root, "later", "dist"), work: t.TempDir()}
			later.time = later.time.Add(time.Second)
			var binaries []file
			for _, name := range programs {
				binaries = append(binaries, file{path: name, mode: 0o755, data: must(os.ReadFile(filepath.Join(m.root, "usr/bin", name)))})
			}
			if err := os.MkdirAll(later.out, 0o755); err != nil {
				t.Fatal(err)
			}
			if err := f.write(later, host, binaries); err != nil {
				t.Fatal(err)
			}
			m.run(t, `
				edri events query --output jsonl >/events
				echo 'log-format: json' >>/etc/edri/edri.yaml
				before=$(systemctl show edri -P MainPID)
				(cd /later; `+f.install+`)
				[ "$(systemctl show edri -P MainPID)" != "$before" ]
				curl -f http://127.0.0.1:7420/readyz
				systemctl is-enabled edri
				await "journalctl -u edri | grep '\"msg\":\"node runs\"'"

				`+f.remove+`
				! systemctl is-active edri
				! curl http://127.0.0.1:7420/livez
				[ -z "$(find /usr /etc/systemd -name '*edri*')" ]
				[ "$(stat -c %U /var/lib/edri/node.json)" = edri ]

				`+f.install+enable+`
				edri events query --output jsonl --limit "$(wc -l </events)" | cmp - /events`)
		})
	}
}

// The previous release is installed as its own guide says.
func TestPackagesUpgradeThePreviousRelease(t *testing.T) {
	old := t.TempDir()
	run(t, inCheckout("."), "git archive "+previousRelease+" | tar -x -C "+old+"; cd "+old+"; go build -trimpath -buildvcs=false -o bin/ ./cmd/edri ./cmd/edri-server")
	unit := blocks(string(must(os.ReadFile(filepath.Join(old, "docs", "operations.md")))), "", "ini")[0]
	for _, f := range formats() {
		t.Run(f.name, func(t *testing.T) {
			m, shown := bootFor(t, f), installBlocks("Packages")
			run(t, old, "cp bin/edri bin/edri-server "+m.root+"/usr/local/bin")
			m.run(t, "cat >/etc/systemd/system/edri.service <<'EOF'\n"+unit+`EOF
				useradd --system edri
				install -d -o edri /var/lib/edri
				mkdir /etc/edri
				echo '{node-id: old, data-dir: /var/lib/edri, peers: [old=127.0.0.1:7421]}' | tee /settings >/etc/edri/edri.yaml
				systemctl enable --now edri
				edri subscriptions create waiting --type old.made --timeout 2m
				edri events append --stream old --type old.made --data 1
				edri kv bucket create old
				edri kv put old/key value
				`+shown[3]+`
				hash -r
				echo 'Dpkg::Options { "--force-confold"; };' >/etc/apt/apt.conf.d/keep # answers the question
				`+f.install+shown[2]+nodeIsOfThisCommit()+`
				cmp /settings /etc/edri/edri.yaml
				edri kv get old/key | grep value
				edri subscriptions consume waiting --limit 1 | grep old.made`)
			m.runTour(t)
		})
	}
}

func TestTheUnitUnderSystemd(t *testing.T) {
	m := boot(t)
	m.run(t, formats()[0].install)
	const state = `state() { systemctl show edri -P "$1"; }` + "\n"
	for _, step := range []struct{ name, script string }{
		{"systemd has no objection", `
			[ -z "$(systemd-analyze verify --man=no edri.service 2>&1)" ]
			systemd-analyze security --threshold=20 edri.service | tail -n 1`},
		{"a wrong setting fails the start, and nothing restarts", `
			echo 'no-such-setting: 1' >>/etc/edri/edri.yaml
			! systemctl start edri
			[ "$(state ActiveState) $(state ExecMainStatus)" = 'failed 2' ]`},
		{"the first of three nodes starts, and tells that it waits", `
			cd /root
			edri certs create n1=127.0.0.1 n2=127.0.0.1 n3=127.0.0.1
			cp -r certs/n1 /etc/edri/tls
			chown -R edri /etc/edri/tls
			cat >/etc/edri/edri.yaml <<-EOF
			node-id: n1
			data-dir: /var/lib/edri
			tls: /etc/edri/tls
			peers: [n1=127.0.0.1:7421, n2=127.0.0.1:7431, n3=127.0.0.1:7441]
			workers:
			  - name: probe
			    filter: {exact: {type: never}}
			    command: [sh, -c, 'env >probe.env; touch /var/spare/written; exec python3 /tour/examples/workers/python/worker.py']
			EOF
			install -d -m 777 /var/spare
			timeout 120 systemctl start edri
			[ "$(state ActiveState)" = active ]
			state StatusText | grep '^not ready: '`},
		{"it tells when its peers have come", `
			for i in 2 3; do
				systemd-run edri-server run --node-id n$i --data-dir /root/n$i --tls /root/certs/n$i \
					--listen 127.0.0.1:74$((i + 1))0 --raft-listen 127.0.0.1:74$((i + 1))1 --peers n1=127.0.0.1:7421,n2=127.0.0.1:7431,n3=127.0.0.1:7441
			done
			await '[ "$(state StatusText)" = ready ]'
			runuser -u edri -- edri cluster status --server unix:/var/lib/edri/admin.sock`},
		{"a worker runs, and can neither write elsewhere nor speak to systemd", `
			await 'systemctl status edri | grep "[0-9] python3 .*worker.py"'
			grep USER=edri /var/lib/edri/probe.env
			! grep NOTIFY_SOCKET /var/lib/edri/probe.env
			[ ! -e /var/spare/written ]`},
		{"a restart returns when the node is ready", `
			systemctl restart edri
			[ "$(state StatusText)" = ready ]`},
		{"a killed node comes back", `
			kill -9 "$(state MainPID)"
			await '[ "$(state NRestarts) $(state ActiveState) $(state StatusText)" = "1 active ready" ]'`},
		{"a crashed node comes back", `
			kill -ABRT "$(state MainPID)"
			await '[ "$(state NRestarts) $(state ActiveState) $(state StatusText)" = "2 active ready" ]'`},
		{"the page's settings allow a low port", `
			mkdir /etc/systemd/system/edri.service.d
			printf '%s\n' '[Service]' Environment=EDRI_LISTEN=127.0.0.1:443 ` + lowPortSettings() + ` >/etc/systemd/system/edri.service.d/port.conf
			systemctl daemon-reload
			systemctl restart edri
			curl -f --cacert /root/certs/admin/ca.crt https://127.0.0.1/livez`},
		{"a stop is graceful", `
			edri backup /sunday.edri --server unix:/var/lib/edri/admin.sock
			systemctl stop edri
			[ "$(state Result) $(state ExecMainStatus)" = 'success 0' ]`},
		{"the user edri restores a backup into the package's folder", `
			find /var/lib/edri -mindepth 1 -delete
			chown edri /sunday.edri
			runuser -u edri -- edri restore /sunday.edri --data-dir /var/lib/edri --node-id n1 --raft-advertise 127.0.0.1:7421
			systemctl start edri
			await '[ "$(state StatusText)" = ready ]'
			edri subscriptions show probe --server unix:/var/lib/edri/admin.sock`},
		{"an archive in a folder needs the setting that its error names", `
			export EDRI_URL=unix:/var/lib/edri/admin.sock
			install -d -o edri /mnt/backup/edri
			sed -i '1i archive: /mnt/backup/edri' /etc/edri/edri.yaml
			systemctl restart edri
			await 'journalctl -u edri | grep ReadWritePaths='
			printf '%s\n' '[Service]' ReadWritePaths=-/mnt/backup >/etc/systemd/system/edri.service.d/archive.conf
			systemctl daemon-reload
			systemctl restart edri
			await 'edri archive status | grep ^restorable'`},
	} {
		if !t.Run(step.name, func(t *testing.T) { m.run(t, state+step.script) }) {
			return // each step builds on the one before
		}
	}
}

func lowPortSettings() string {
	_, line, _ := strings.Cut(page("operate/nodes/start-stop.md"), "For a port below 1024, add `")
	line, _, _ = strings.Cut(line, "`.\n")
	return strings.ReplaceAll(line, "` and `", " ")
}
