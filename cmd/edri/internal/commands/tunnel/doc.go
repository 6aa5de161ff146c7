// Package tunnel implements `edri tunnel`, which opens, serves and shows tunnels.
package tunnel
