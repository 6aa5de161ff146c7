package outside

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/edri-io/edri/internal/base/freeport"
)

// nobody is the user and group that run PostgreSQL, which refuses root.
const nobody = 65534

// Postgres runs PostgreSQL until the test ends, and returns the URL of an empty database.
func Postgres(t TB) string {
	t.Helper()
	url, stop, err := StartPostgres()
	check(t, err)
	t.Cleanup(stop)
	return url
}

// Psql runs statements, and returns their rows as CSV without a header and without the last line feed.
func Psql(t TB, url, sql string) string {
	t.Helper()
	return output(t, "psql", "-Xqt", "--csv", "-c", sql, url)
}

// StartPostgres runs PostgreSQL without fsync. Settings are NAME=value. stop ends it and deletes its data.
func StartPostgres(settings ...string) (url string, stop func(), err error) {
	path, err := Find("postgres")
	if err != nil {
		return "", nil, err
	}
	address, err := freeport.Address()
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "edri-postgres-*")
	if err != nil {
		return "", nil, err
	}
	p := postgres{programs: filepath.Dir(path), dir: dir, address: address, password: rand.Text()}
	end, err := p.start(settings)
	if err != nil {
		_ = os.RemoveAll(dir)
		return "", nil, err
	}
	return p.url(), func() {
		end()
		_ = os.RemoveAll(dir)
	}, nil
}

type postgres struct{ programs, dir, address, password string }

func (p postgres) url() string {
	return "postgresql://edri:" + p.password + "@" + p.address + "/postgres?sslmode=disable&gssencmode=disable"
}

func (p postgres) command(name string, args ...string) *exec.Cmd {
	cmd := command(p.dir, filepath.Join(p.programs, name), args...)
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

func (p postgres) start(settings []string) (stop func(), err error) {
	if err := os.WriteFile(filepath.Join(p.dir, "password"), []byte(p.password), 0o600); err != nil {
		return nil, err
	}
	if os.Geteuid() == 0 {
		if err := p.handOver(); err != nil {
			return nil, fmt.Errorf("PostgreSQL %w: it refuses root, and the user nobody must reach %s and %s: %w", errUnavailable, p.programs, p.dir, err)
		}
	}
	out, err := p.command("initdb", "-D", "data", "-U", "edri", "-A", "md5", "--pwfile", "password", "-E", "UTF8", "--no-sync").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("run initdb: %w\n%s", err, out)
	}
	host, port, _ := strings.Cut(p.address, ":")
	args := []string{"-D", "data", "-h", host, "-p", port, "-k", "", "-F"}
	for _, setting := range settings {
		args = append(args, "-c", setting)
	}
	// SIGKILL would leave shared memory behind.
	return serve(p.command("postgres", args...), syscall.SIGQUIT, func() error { return p.command("pg_isready", "-d", p.url()).Run() })
}

// handOver gives the folder to nobody, and tries whether that user can run PostgreSQL there.
func (p postgres) handOver() error {
	for _, path := range []string{filepath.Join(p.dir, "password"), p.dir} {
		if err := os.Chown(path, nobody, nobody); err != nil {
			return err
		}
	}
	return p.command("postgres", "--version").Run()
}
