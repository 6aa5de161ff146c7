// Package gateway implements `edri gateway`, which creates and serves web applications.
package gateway
