// Package deploy tests the compose file, the Helm chart and their pages in docs/operate/deploy, without a
// container engine. Run it with make deploy-check; in make test-all it skips. It needs Linux, root, iproute2,
// OpenSSL and micromamba, and takes about five minutes after make dist.
//
// Helm, kubectl, etcd, the API server, scheduler and controllers of Kubernetes are the real programs. The
// tests play the rest: Docker, the kubelet, DNS, service addresses and cert-manager. A container is a
// process with the image's files as its root, in network and process namespaces of its own.
//
// The real programs validate the objects, enforce the level restricted and the disruption budget, place
// the pods after a drain, and decide each step of an upgrade. A node runs as the image's user, with a
// read-only root, and with the rendered arguments, variables, files, host names and probes. Every new
// pod gets a new address, and its host name follows two seconds late.
//
// Certificates, Issuers and the ServiceMonitor are checked against the schemas of cert-manager 1.18 and
// the Prometheus operator 0.85. The tests sign and scrape as these objects say. Only the API server or
// "docker compose config" checks the spread over zones, resource requests, seccomp and capabilities.
//
// Clients write throughout the upgrade, the renewal, the lost volume and the changes of size. No write
// may fail, be lost or be stored twice. The upgrade goes to another tag of the same image; make soak
// tests mixed versions.
//
// Each test runs again in new namespaces. So no packet leaves the machine, fixed ports are free, and
// all processes and mounts end with the test.
package deploy
