//go:build linux

package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestComposeChapterRuns(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	d := newDocker(t)
	s := newShell(t, d.image, d.play)
	d.workDir = filepath.Join(s.dir, "deploy")
	s.follow(t, "The image")
	var l *load
	for _, command := range s.chapter(t, "Docker Compose") {
		if strings.HasSuffix(command, " down") {
			l.stop(t)
		}
		s.run(t, command)
		if strings.HasPrefix(command, "export ") {
			l = startLoad(t, filepath.Join(d.workDir, "admin"), "n1", "n2", "n3")
		}
	}
	s.run(t, "docker compose up --wait")
	l.isStoredAt(t, "n1", "n2", "n3")

	// The reader's machine reaches only the published ports. Two of them are not the leader's.
	s.run(t, `for port in 7420 7430 7440; do
		edri subscriptions create at-$port --type order.placed --from first --server 127.0.0.1:$port &&
		edri subscriptions consume at-$port --limit 1 --server 127.0.0.1:$port | grep order/1 || echo FAILED; done | (! grep FAILED)`)

	for _, command := range s.chapter(t, "Archive with Compose") {
		if strings.HasSuffix(command, " down") {
			l.isArchived(t)
		}
		s.run(t, command)
	}
	l.isStoredAt(t, "n1", "n2", "n3")
	l.isArchived(t)

	// The health check is about one node.
	s.run(t, "docker compose stop n1", "docker compose exec n3 edri cluster ready", "docker compose stop n2",
		"until (docker compose exec n3 edri cluster ready || true) | grep 'is not ready'; do sleep 0.2; done")
}

// service is a part of the output of docker compose config.
type service struct {
	Image               string
	Entrypoint, Command []string
	Environment         map[string]string
	Profiles            []string
	Healthcheck         struct{ Test []string }
	Grace               string `json:"stop_grace_period"`
	Ports               []struct {
		Host      string `json:"host_ip"`
		Published string
		Target    int
	}
	Volumes []struct {
		Source, Target string
		ReadOnly       bool `json:"read_only"`
		Volume         struct{ Subpath string }
	}

	container *container
	process   *process
	published []net.Listener
}

// docker plays Docker for one compose file. It takes one command at a time.
type docker struct {
	*network
	image            *image
	volumes, workDir string
	Services         map[string]*service
}

func newDocker(t *testing.T) *docker {
	t.Helper()
	d := &docker{network: newNetwork(t), image: loadImage(t), volumes: scratch(t)}
	t.Cleanup(func() {
		for name, s := range d.Services {
			if t.Failed() && s.container != nil {
				t.Logf("log of %s:\n%s", name, tail(s.container.log))
			}
		}
	})
	return d
}

// configure reads the compose file with the reader's .env. A service that runs stays as it is.
func (d *docker) configure() error {
	var file struct{ Services map[string]*service }
	config, err := output("docker-compose", "-f", d.workDir+"/compose.yaml", "--profile", "*", "config", "--format", "json")
	if err := errors.Join(err, json.Unmarshal([]byte(config), &file)); err != nil {
		return err
	}
	for name, s := range file.Services {
		if old := d.Services[name]; old != nil {
			s.container, s.process, s.published = old.container, old.process, old.published
		}
	}
	d.Services = file.Services
	return nil
}

// checkLoad plays docker load. The guide names the archive for amd64.
func checkLoad(file string) error {
	if got := filepath.Base(os.Getenv(imageEnv)); file != "dist/"+strings.Replace(got, "arm64", "amd64", 1) {
		return fmt.Errorf("there is no %s: the image is in %s", file, got)
	}
	return nil
}

func (d *docker) play(_ context.Context, words []string) (string, error) {
	if words[1] == "load" {
		return "", checkLoad(words[3])
	}
	verb, args := words[2], words[3:]
	switch verb {
	case "up", "run":
		return "", d.up(args)
	case "rm": // of volumes
		var err error
		for _, name := range args {
			err = errors.Join(err, script("rm -r %s/%s", d.volumes, strings.TrimPrefix(name, "edri_")))
		}
		return "", err
	case "stop":
		return "", d.stop(d.Services[args[0]])
	case "down":
		var err error
		for _, s := range d.Services {
			err = errors.Join(err, d.stop(s))
		}
		return "", err
	case "exec":
		return d.Services[args[0]].container.exec(args[1:])
	case "cp":
		name, path, _ := strings.Cut(args[0], ":")
		return output("cp", "-r", d.Services[name].container.root+path, filepath.Join(d.workDir, args[1]))
	}
	return "", fmt.Errorf("the test cannot play %q", words)
}

// up starts services. With --wait it waits until they are healthy, and otherwise until they have ended.
func (d *docker) up(args []string) error {
	if err := d.configure(); err != nil {
		return err
	}
	names := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg[0] == '-' })
	if len(names) == 0 {
		names = slices.DeleteFunc(slices.Sorted(maps.Keys(d.Services)), func(name string) bool { return d.Services[name].Profiles != nil })
	}
	for _, name := range names {
		s := d.Services[name]
		if slices.Contains(args, "--force-recreate") {
			if err := d.stop(s); err != nil {
				return err
			}
		}
		if s.process == nil {
			if err := d.start(name, s); err != nil {
				return err
			}
		}
	}
	for _, name := range names {
		s := d.Services[name]
		if !slices.Contains(args, "--wait") {
			<-s.process.done
			return s.process.err
		}
		for ; ; time.Sleep(time.Second) {
			if _, err := s.container.exec(s.Healthcheck.Test[1:]); err == nil {
				break
			}
			if s.process.ended() {
				return fmt.Errorf("%s has ended: %v", name, s.process.err)
			}
		}
	}
	return nil
}

func (d *docker) start(name string, s *service) (err error) {
	if !slices.Contains(d.image.tags, s.Image) {
		return fmt.Errorf("there is no image %s, only %s", s.Image, d.image.tags)
	}
	var mounts []mount
	for _, v := range s.Volumes { // a new volume is a copy of the image's folder, with its owner
		dir := filepath.Join(d.volumes, v.Source)
		if err := script("test -d %s || cp -a %s%s %[1]s", dir, d.image.files, v.Target); err != nil {
			return err
		}
		mounts = append(mounts, mount{filepath.Join(dir, v.Volume.Subpath), v.Target, v.ReadOnly})
	}
	c, err := d.newContainer(d.image, "options ndots:0", mounts)
	if err != nil {
		return err
	}
	for variable, value := range s.Environment {
		c.env = append(c.env, variable+"="+value)
	}
	for _, p := range s.Ports {
		port, err := forward(p.Host+":"+p.Published, func() (net.Conn, error) { return net.Dial("tcp", fmt.Sprint(c.address, ":", p.Target)) })
		if err != nil {
			return err
		}
		s.published = append(s.published, port)
	}
	records := maps.Clone(*d.records.Load())
	records[name] = c.address
	d.records.Store(&records)
	s.container = c
	s.process, err = c.start(d.image.command(s.Entrypoint, s.Command))
	return err
}

func (d *docker) stop(s *service) error {
	if s.process == nil {
		return nil
	}
	grace, _ := time.ParseDuration(s.Grace) // a service without it has ended already
	err := errors.Join(s.process.stop(grace), s.container.unplug())
	for _, port := range s.published {
		err = errors.Join(err, port.Close())
	}
	records := maps.Clone(*d.records.Load())
	maps.DeleteFunc(records, func(_, address string) bool { return address == s.container.address })
	d.records.Store(&records)
	s.process, s.published = nil, nil
	return err
}
