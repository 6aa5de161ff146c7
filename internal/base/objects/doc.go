// Package objects stores files in a folder or in a bucket with the S3 API.
//
// Both back ends promise the same:
//
//  1. An object appears whole or not at all. When Put returns nil, the object is durable.
//  2. Get and List see each Put and Delete that has returned.
//  3. A Put that has failed, or whose process was killed, may still take effect later. So may a Delete.
//  4. fs.ErrNotExist means a missing object, never a missing bucket, mount or secret.
//
// There are no conditional writes, since some servers accept and ignore them. There are no multipart
// uploads, which leave invisible orphans.
//
// Any goroutine may call every method.
//
// # Credentials
//
// The caller says where the credentials come from, and there is no fallback. Only [RoleSecret] asks
// a cloud's metadata address. A secret's file has the keys, and then optionally the authorities that
// sign the server's certificate, in place of the system's:
//
//	AWS_ACCESS_KEY_ID=...
//	AWS_SECRET_ACCESS_KEY=...
//	-----BEGIN CERTIFICATE-----
//
// Temporary keys add AWS_SESSION_TOKEN. Amazon's credentials file works too, if it has one profile.
package objects
