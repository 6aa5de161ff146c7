// Package objects stores files in a folder or in a bucket with the S3 API.
//
// Both back ends promise the same:
//
//  1. An object appears whole or not at all. When Put returns nil, the object is durable.
//  2. Get and List see each Put and Delete that has returned.
//  3. A Put that has failed, or whose process was killed, may still take effect later.
//
// There are no conditional writes, since some servers accept and ignore them. There are no multipart
// uploads, which leave invisible orphans.
//
// The caller gives the credentials. The package reads no environment but the proxy's, and never asks
// a cloud's metadata address. Any goroutine may call every method.
package objects
