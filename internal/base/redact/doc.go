// Package redact recognizes credentials in text by their form. People paste a token or a key where a
// file or an id belongs, and errors repeat their input into terminals and the logs of build servers.
package redact
