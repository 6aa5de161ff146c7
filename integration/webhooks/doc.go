// Package webhooks tests pushes against the libraries that receivers use: Standard Webhooks verifies
// the signatures, and the CloudEvents SDK reads the events and writes the answers. It has nothing but
// tests, and is a module of its own, so that these libraries stay out of edri's dependencies.
package webhooks
