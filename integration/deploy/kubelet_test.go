//go:build linux

package deploy

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// pod has the fields that the kubelet below obeys.
type pod struct {
	Metadata metadata
	Spec     struct {
		RestartPolicy   string
		SecurityContext struct{ RunAsUser, RunAsGroup, FSGroup uint32 }
		Volumes         []volume
		Containers      []containerSpec
		InitContainers  []containerSpec
		NodeName        string
	}
}

type containerSpec struct {
	Name, Image   string
	RestartPolicy string
	WorkingDir    string
	Command, Args []string
	Env           []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	Ports []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts []struct {
		Name, MountPath string
		SubPathExpr     string
		ReadOnly        bool
	}
	StartupProbe, LivenessProbe, ReadinessProbe *probe
	Lifecycle                                   struct {
		PreStop struct{ Sleep struct{ Seconds int } }
	}
}

type probe struct {
	HTTPGet                                         struct{ Path, Port, Scheme string }
	PeriodSeconds, TimeoutSeconds, FailureThreshold int
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }

// kubelet plays the scheduler and the kubelet of one machine, for pods of one main container.
type kubelet struct {
	*controlPlane
	*network
	t      *testing.T
	image  *image
	disks  string
	pushed sync.Map // names of images
	pods   sync.Map // the latest *runningPod by name
	tasks  sync.WaitGroup
}

type runningPod struct {
	pod
	spec      containerSpec
	container *container
	sidecars  []*process
	deleted   chan time.Duration // gets the grace period
	process   atomic.Pointer[process]
	ready     atomic.Bool
	starts    atomic.Int32

	readyAt, deletedAt atomic.Int64 // nanoseconds since 1970
}

func startKubelet(t *testing.T) *kubelet {
	t.Helper()
	k := &kubelet{t: t, network: newNetwork(t), image: loadImage(t), disks: scratch(t)}
	k.controlPlane = startControlPlane(t)
	t.Cleanup(func() {
		k.tasks.Wait()
		for name, p := range k.pods.Range {
			if t.Failed() {
				t.Logf("log of %s:\n%s", name, tail(p.(*runningPod).container.log))
			}
		}
	})
	known := map[string]*runningPod{}
	k.repeat(func() {
		for _, p := range list[pod](k.controlPlane, core+"/pods") {
			r := known[p.Metadata.UID]
			if r == nil {
				r = &runningPod{pod: p, spec: p.Spec.Containers[0], deleted: make(chan time.Duration, 1)}
				known[p.Metadata.UID] = r
				k.tasks.Go(func() { k.runPod(r) })
			}
			if p.Metadata.DeletionTimestamp != "" && len(r.deleted) == 0 {
				r.deleted <- seconds(p.Metadata.DeletionGracePeriodSeconds)
			}
		}
	})
	return k
}

// repeat calls f twice a second until the test ends.
func (k *kubelet) repeat(f func()) {
	k.tasks.Go(func() {
		for ; k.t.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
			f()
		}
	})
}

func (k *kubelet) pod(name string) *runningPod {
	p, _ := k.pods.Load(name)
	r, _ := p.(*runningPod)
	return r
}

// runPod is the life of a pod.
func (k *kubelet) runPod(p *runningPod) {
	path := core + "/pods/" + p.Metadata.Name
	err := k.call("POST", path+"/binding", object{"metadata": object{"name": p.Metadata.Name}, "target": object{"name": machine}}, nil)
	ctx, cancel := context.WithCancel(k.t.Context())
	var running sync.WaitGroup
	running.Go(func() { k.keepRunning(ctx, p) })
	select {
	case <-ctx.Done():
		cancel()
		running.Wait()
		return
	case grace := <-p.deleted:
		p.deletedAt.Store(time.Now().UnixNano())
		cancel()
		running.Wait()
		if process := p.process.Load(); process != nil && !process.ended() {
			pause := seconds(p.spec.Lifecycle.PreStop.Sleep.Seconds)
			time.Sleep(pause)
			err = errors.Join(err, process.stop(grace-pause))
		}
	}
	for _, sidecar := range p.sidecars {
		err = errors.Join(err, sidecar.stop(patience))
	}
	p.ready.Store(false)
	if p.container != nil {
		err = errors.Join(err, p.container.unplug())
	}
	// The pod may be gone already, if it had ended.
	_ = k.call("DELETE", path, object{"gracePeriodSeconds": 0, "preconditions": object{"uid": p.Metadata.UID}}, nil)
	if err != nil {
		k.t.Errorf("pod %s: %v", p.Metadata.Name, err)
	}
}

// keepRunning starts the container once its image and volumes exist, and again whenever it ends.
func (k *kubelet) keepRunning(ctx context.Context, p *runningPod) {
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if _, pushed := k.pushed.Load(p.spec.Image); !pushed {
			continue
		}
		mounts, err := k.mountVolumes(p, p.spec)
		if err != nil {
			k.t.Logf("pod %s waits: %v", p.Metadata.Name, err)
			continue
		}
		process, err := k.start(p, mounts)
		if err != nil {
			k.t.Errorf("pod %s: %v", p.Metadata.Name, err)
			return
		}
		k.report(p, "Running", false)
		k.watch(ctx, p, process)
		switch {
		case ctx.Err() != nil:
		case p.Spec.RestartPolicy == "Always":
			k.report(p, "Running", false)
		case process.err == nil:
			k.report(p, "Succeeded", false)
			return
		default:
			k.t.Errorf("pod %s: %v\n%s", p.Metadata.Name, process.err, tail(p.container.log))
			return
		}
	}
}

func (k *kubelet) start(p *runningPod, mounts []mount) (*process, error) {
	if p.container == nil {
		for _, spec := range p.Spec.InitContainers {
			if err := k.initialise(p, spec); err != nil {
				return nil, fmt.Errorf("container %s: %w", spec.Name, err)
			}
		}
		c, err := k.containerOf(p, p.spec, mounts)
		if err != nil {
			return nil, err
		}
		p.container = c
		k.pods.Store(p.Metadata.Name, p)
	}
	process, err := p.container.start(p.spec.words(p.container))
	p.process.Store(process)
	p.starts.Add(1)
	return process, err
}

// initialise runs an init container to its end, or starts it as a sidecar. It gets no network.
func (k *kubelet) initialise(p *runningPod, spec containerSpec) error {
	mounts, err := k.mountVolumes(p, spec)
	if err != nil {
		return err
	}
	c, err := k.containerOf(p, spec, mounts)
	if err != nil {
		return err
	}
	process, err := c.start(spec.words(c))
	if err != nil {
		return err
	}
	if spec.RestartPolicy == "Always" {
		p.sidecars = append(p.sidecars, process)
		return c.unplug()
	}
	<-process.done
	if process.err != nil {
		return fmt.Errorf("%w\n%s", process.err, tail(c.log))
	}
	return c.unplug()
}

func (k *kubelet) containerOf(p *runningPod, spec containerSpec, mounts []mount) (*container, error) {
	c, err := k.newContainer(k.image, "search "+namespace+".svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5", mounts)
	if err != nil {
		return nil, err
	}
	if spec.WorkingDir != "" {
		c.dir = spec.WorkingDir
	}
	security := p.Spec.SecurityContext
	if security.RunAsUser != 0 {
		c.user.Uid, c.user.Gid = security.RunAsUser, security.RunAsGroup
	}
	c.user.Groups = []uint32{security.FSGroup}
	// The chart turns these variables off, but other pods get them.
	c.env = append(c.env, "EDRI_PORT=tcp://10.96.0.9:7420", "EDRI_PORT_7420_TCP=tcp://10.96.0.9:7420", "EDRI_PORT_7420_TCP_PORT=7420",
		"EDRI_PORT_7420_TCP_PROTO=tcp", "EDRI_PORT_7420_TCP_ADDR=10.96.0.9", "EDRI_SERVICE_HOST=10.96.0.9", "EDRI_SERVICE_PORT=7420", "EDRI_SERVICE_PORT_API=7420")
	for _, v := range spec.Env {
		if v.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			v.Value = p.Metadata.Name
		}
		c.env = append(c.env, v.Name+"="+v.Value)
	}
	return c, nil
}

// words returns the command line, with the container's variables filled in.
func (spec containerSpec) words(c *container) []string {
	words := c.image.command(spec.Command, spec.Args)
	for _, variable := range c.env {
		name, value, _ := strings.Cut(variable, "=")
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], "$("+name+")", value)
		}
	}
	return words
}

// watch probes a process and updates its secrets, until the process or ctx ends.
func (k *kubelet) watch(ctx context.Context, p *runningPod, process *process) {
	alive, started := p.spec.StartupProbe, false
	dead, unready := 0, 0
	for second := 1; ; second++ {
		select {
		case <-ctx.Done():
			return
		case <-process.done:
			return
		case <-time.After(time.Second):
		}
		if second%5 == 0 {
			_, _ = k.mountVolumes(p, p.spec) // after an error, the old files stay
		}
		if alive != nil && second%alive.PeriodSeconds == 0 {
			if dead++; p.answers(alive) {
				alive, started, dead = p.spec.LivenessProbe, true, 0
			} else if dead >= alive.FailureThreshold {
				k.t.Errorf("the kubelet would kill %s", p.Metadata.Name)
			}
		}
		if ready := p.spec.ReadinessProbe; started && second%ready.PeriodSeconds == 0 {
			if unready++; p.answers(ready) {
				unready = 0
			}
			if now := unready == 0 || p.ready.Load() && unready < ready.FailureThreshold; now != p.ready.Load() {
				k.report(p, "Running", now)
			}
		}
	}
}

// answers probes as a kubelet does: by address, on a new connection, without any certificate.
func (p *runningPod) answers(probe *probe) bool {
	caller := http.Client{Timeout: seconds(probe.TimeoutSeconds), Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}}
	get := probe.HTTPGet
	for _, port := range p.spec.Ports {
		if port.Name == get.Port {
			response, err := caller.Get(fmt.Sprint(strings.ToLower(get.Scheme), "://", p.container.address, ":", port.ContainerPort, get.Path))
			return err == nil && response.Body.Close() == nil && response.StatusCode < 400
		}
	}
	return false
}

func (k *kubelet) report(p *runningPod, phase string, ready bool) {
	p.ready.Store(ready)
	if ready {
		p.readyAt.CompareAndSwap(0, time.Now().UnixNano())
	}
	condition := object{"type": "Ready", "status": map[bool]string{true: "True", false: "False"}[ready], "lastTransitionTime": time.Now().UTC().Format(time.RFC3339)}
	status := object{"phase": phase, "podIP": p.container.address, "podIPs": []object{{"ip": p.container.address}}, "conditions": []object{condition}}
	if err := k.call("PATCH", core+"/pods/"+p.Metadata.Name+"/status", object{"status": status}, nil); err != nil {
		k.t.Log(err)
	}
}

// play answers the commands that need Docker or a real kubelet.
func (k *kubelet) play(ctx context.Context, words []string) (string, error) {
	verb, target := words[1], words[2]
	switch p := k.pod(target); {
	case verb == "load":
		return "", checkLoad(words[3])
	case verb == "tag" && slices.Contains(k.image.tags, target):
		return "", nil
	case verb == "push":
		k.pushed.Store(target, true)
		return "", nil
	case verb == "exec" && p != nil:
		return p.container.exec(words[4:])
	case verb == "logs" && p != nil:
		text, err := os.ReadFile(p.container.log)
		return string(text), err
	case verb == "port-forward" && target == "service/edri": // kubectl picks one pod, and calls its loopback interface
		address := "127.0.0.1:" + words[3]
		port, err := forward(address, func() (conn net.Conn, err error) {
			err = k.pod("edri-1").container.inside(func() error {
				conn, err = net.Dial("tcp", address)
				return err
			})
			return conn, err
		})
		if err != nil {
			return "", err
		}
		<-ctx.Done()
		return "", port.Close()
	}
	return "", fmt.Errorf("the test cannot play %q", words)
}
