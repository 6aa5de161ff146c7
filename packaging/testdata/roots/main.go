// Command roots fails unless Go finds the root of Let's Encrypt among the system's certificates.
package main

import (
	"bytes"
	"crypto/x509"
	"os"
	"slices"
)

func main() {
	pool, err := x509.SystemCertPool()
	if err != nil {
		panic(err)
	}
	if !slices.ContainsFunc(pool.Subjects(), func(s []byte) bool { return bytes.Contains(s, []byte("ISRG Root X1")) }) {
		os.Exit(1)
	}
}
