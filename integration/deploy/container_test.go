//go:build linux

package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	_ "github.com/edri-io/edri/internal/base/uncached"
)

// image is an unpacked archive of make dist.
type image struct {
	tags   []string
	files  string
	Config struct {
		User, WorkingDir     string
		Env, Entrypoint, Cmd []string
	}
}

func loadImage(t *testing.T) *image {
	t.Helper()
	dir := scratch(t)
	read := func(name string, into any) {
		text, err := os.ReadFile(filepath.Join(dir, name))
		must(t, errors.Join(err, json.Unmarshal(text, into)))
	}
	must(t, script("tar -xf '%s' -C %s", os.Getenv(imageEnv), dir))
	var manifest []struct {
		Config           string
		RepoTags, Layers []string
	}
	read("manifest.json", &manifest)
	im := &image{tags: manifest[0].RepoTags, files: filepath.Join(dir, "files")}
	read(manifest[0].Config, im)
	for _, layer := range manifest[0].Layers {
		must(t, script("mkdir -p -m 755 %[1]s; tar --numeric-owner -xf - -C %[1]s < <(gzip -cdf '%[2]s/%[3]s')", im.files, dir, layer))
	}
	return im
}

// command returns the words of a container that overrides the image's entry point, its arguments, or neither.
func (im *image) command(entrypoint, args []string) []string {
	switch {
	case entrypoint != nil:
		return slices.Concat(entrypoint, args)
	case args != nil:
		return slices.Concat(im.Config.Entrypoint, args)
	}
	return slices.Concat(im.Config.Entrypoint, im.Config.Cmd)
}

type mount struct {
	from, to string
	readOnly bool
}

// container runs programs of an image, with a read-only root.
type container struct {
	host
	image *image
	root  string
	dir   string // the working directory
	log   string
	env   []string
	user  syscall.Credential
}

// newContainer makes a container with the image's user. search is the line for its resolv.conf.
func (n *network) newContainer(im *image, search string, mounts []mount) (*container, error) {
	h, err := n.newHost()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(os.TempDir(), h.name)
	c := &container{host: h, image: im, root: dir + "/root", dir: "/" + im.Config.WorkingDir, log: dir + "/log", env: slices.Clone(im.Config.Env)}
	if _, err := fmt.Sscanf(im.Config.User, "%d:%d", &c.user.Uid, &c.user.Gid); err != nil {
		return nil, fmt.Errorf("the image's user %q: %w", im.Config.User, err)
	}
	var points, binds string
	for _, m := range append(mounts, mount{"/proc", "/proc", false}, mount{"/dev", "/dev", false}) {
		points += fmt.Sprintf("if test -f %s; then install -D /dev/null .%s; else mkdir -p .%[2]s; fi\n", m.from, m.to)
		binds += fmt.Sprintf("mount --bind -o %s %s %s%s\n", map[bool]string{true: "ro", false: "rw"}[m.readOnly], m.from, c.root, m.to)
	}
	return c, script(`mkdir %s; cp -al %s %[3]s; cd %[3]s; %s
		printf 'nameserver %s\n%s\n' >etc/resolv.conf; echo 127.0.0.1 localhost >etc/hosts
		mount --bind -o ro %[3]s %[3]s
		%[7]s`, dir, im.files, c.root, points, gateway, search, binds)
}

func (c *container) program(words []string) *exec.Cmd {
	path := words[0]
	for _, variable := range c.env {
		if list, ok := strings.CutPrefix(variable, "PATH="); ok && !filepath.IsAbs(words[0]) {
			for _, dir := range filepath.SplitList(list) {
				if _, err := os.Stat(filepath.Join(c.root, dir, words[0])); err == nil {
					path = filepath.Join(dir, words[0])
				}
			}
		}
	}
	return &exec.Cmd{
		Path: path, Args: words, Env: c.env, Dir: c.dir,
		SysProcAttr: &syscall.SysProcAttr{Chroot: c.root, Credential: &c.user, Cloneflags: syscall.CLONE_NEWPID},
	}
}

// exec runs a program to its end.
func (c *container) exec(words []string) (string, error) {
	var out strings.Builder
	cmd := c.program(words)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := c.inside(cmd.Start); err != nil {
		return "", err
	}
	err := cmd.Wait()
	return out.String(), err
}

// process is a container's main program. It has the process id 1.
type process struct {
	*os.Process
	done chan struct{}
	err  error // valid when done is closed
}

func (c *container) start(words []string) (*process, error) {
	log, err := os.OpenFile(c.log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := c.program(words)
	cmd.Stdout, cmd.Stderr = log, log
	if err := c.inside(cmd.Start); err != nil {
		return nil, err
	}
	p := &process{Process: cmd.Process, done: make(chan struct{})}
	go func() {
		p.err = cmd.Wait()
		close(p.done)
	}()
	return p, nil
}

func (p *process) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// stop sends SIGTERM. The program must exit with code 0 within the grace period.
func (p *process) stop(grace time.Duration) error {
	if p.ended() || p.Signal(syscall.SIGTERM) != nil {
		return nil
	}
	select {
	case <-p.done:
		return p.err
	case <-time.After(grace):
		return errors.Join(fmt.Errorf("still runs %v after SIGTERM", grace), p.Kill())
	}
}
