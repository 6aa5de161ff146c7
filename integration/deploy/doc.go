// Package deploy tests the compose file, the Helm chart and their guide, docs/deploy.md, without a
// container engine. Run it with make deploy-check; in make test it skips.
//
// Helm, kubectl, etcd, the API server, scheduler and controllers of Kubernetes are the real programs. The
// tests play the rest: Docker, the kubelet, DNS, service addresses and cert-manager. A container is a
// process with the image's files as its root, in network and process namespaces of its own.
//
// Each test runs again in new namespaces. So no packet leaves the machine, fixed ports are free, and
// all processes and mounts end with the test.
package deploy
