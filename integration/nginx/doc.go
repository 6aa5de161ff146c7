// Package nginx starts a real nginx for a test, as a reverse proxy on a free port of the loopback interface.
//
// It sets only what a test needs to run without root: the port, and the places of its files. All else has
// nginx's defaults, since most users keep those: it buffers answers and takes bodies of up to 1 MiB. Debian 12's nginx
// speaks HTTP/1.0 to the server behind it.
package nginx
