//go:build linux

package deploy

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

// namesLag is how long DNS still has a pod's old address, or none.
const namesLag = 2 * time.Second

type kubeService struct {
	Metadata metadata
	Spec     struct {
		ClusterIP string
		Ports     []struct {
			Name string
			Port int
		}
	}
}

type endpoint struct {
	hostname, address, port string // port is the port's name
	number                  int
	ready                   bool
}

// endpoints returns the pods that the controller has put behind a service.
func (k *kubelet) endpoints(service string) (found []endpoint) {
	type slice struct {
		Ports []struct {
			Name string
			Port int
		}
		Endpoints []struct {
			Hostname   string
			Addresses  []string
			Conditions struct{ Ready bool }
		}
	}
	path := "/apis/discovery.k8s.io/v1/namespaces/" + namespace + "/endpointslices?labelSelector=kubernetes.io/service-name=" + service
	for _, s := range list[slice](k.controlPlane, path) {
		for _, e := range s.Endpoints {
			for _, port := range s.Ports {
				found = append(found, endpoint{e.Hostname, e.Addresses[0], port.Name, port.Port, e.Conditions.Ready})
			}
		}
	}
	return found
}

// serveServices plays the cluster's DNS and kube-proxy.
func (k *kubelet) serveServices() {
	backends := map[string]*atomic.Pointer[[]string]{} // by a service's address and port
	k.repeat(func() {
		records := map[string]string{}
		for _, s := range list[kubeService](k.controlPlane, core+"/services") {
			name, endpoints := s.Metadata.Name+"."+namespace+".svc.cluster.local", k.endpoints(s.Metadata.Name)
			if s.Spec.ClusterIP == "None" {
				for _, e := range endpoints {
					if e.ready {
						records[e.hostname+"."+name] = e.address
					}
				}
				continue
			}
			records[name], records[strings.TrimSuffix(name, ".cluster.local")] = s.Spec.ClusterIP, s.Spec.ClusterIP
			for _, port := range s.Spec.Ports {
				var ready []string
				for _, e := range endpoints {
					if e.ready && e.port == port.Name {
						ready = append(ready, fmt.Sprint(e.address, ":", e.number))
					}
				}
				address := fmt.Sprint(s.Spec.ClusterIP, ":", port.Port)
				if backends[address] == nil {
					backends[address] = k.balance(s.Spec.ClusterIP, address)
				}
				backends[address].Store(&ready)
			}
		}
		time.AfterFunc(namesLag, func() { k.records.Store(&records) })
	})
}

// balance passes each connection to an address on to one of the backends that it returns.
func (k *kubelet) balance(ip, address string) *atomic.Pointer[[]string] {
	var backends atomic.Pointer[[]string]
	backends.Store(new([]string))
	err := script("ip addr replace %s/32 dev lo", ip)
	if err == nil {
		_, err = forward(address, func() (net.Conn, error) { // ends with the sandbox
			ready := *backends.Load()
			if len(ready) == 0 {
				return nil, errors.New("no pod is ready")
			}
			return net.Dial("tcp", ready[rand.IntN(len(ready))])
		})
	}
	if err != nil {
		k.t.Error(err)
	}
	return &backends
}

// scrape plays Prometheus for the ServiceMonitor, and returns each target's metrics.
func (k *kubelet) scrape() (pages []string, err error) {
	type key struct{ Name, Key string }
	var monitor struct {
		Spec struct {
			Selector  struct{ MatchLabels map[string]string }
			Endpoints [1]struct {
				Port, Path, Scheme string
				TLSConfig          struct {
					ServerName string
					CA, Cert   struct{ Secret key }
					KeySecret  key
				}
			}
		}
	}
	err = k.call("GET", "/apis/monitoring.coreos.com/v1/namespaces/"+namespace+"/servicemonitors/edri", nil, &monitor)
	read := func(at key) []byte {
		data, readErr := k.secret(at.Name)
		err = errors.Join(err, readErr)
		return data[at.Key]
	}
	target := monitor.Spec.Endpoints[0]
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(read(target.TLSConfig.CA.Secret))
	pair, pairErr := tls.X509KeyPair(read(target.TLSConfig.Cert.Secret), read(target.TLSConfig.KeySecret))
	if err := errors.Join(err, pairErr); err != nil {
		return nil, err
	}
	caller := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
		ServerName: target.TLSConfig.ServerName, RootCAs: trusted, Certificates: []tls.Certificate{pair},
	}}}
	var labels []string
	for name, value := range monitor.Spec.Selector.MatchLabels {
		labels = append(labels, name+"="+value)
	}
	for _, s := range list[kubeService](k.controlPlane, core+"/services?labelSelector="+url.QueryEscape(strings.Join(labels, ","))) {
		for _, e := range k.endpoints(s.Metadata.Name) {
			if e.port != target.Port {
				continue
			}
			response, err := caller.Get(fmt.Sprint(target.Scheme, "://", e.address, ":", e.number, target.Path))
			if err != nil {
				return nil, err
			}
			page, err := io.ReadAll(response.Body)
			if err := errors.Join(err, response.Body.Close()); err != nil || response.StatusCode != http.StatusOK {
				return nil, fmt.Errorf("scrape %s: %s, error %v: %s", e.hostname, response.Status, err, page)
			}
			pages = append(pages, string(page))
		}
	}
	return pages, nil
}
