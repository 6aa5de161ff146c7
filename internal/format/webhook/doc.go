// Package webhook signs and verifies webhooks. Pushes sign by Standard Webhooks. Gateways verify that
// scheme, and those of GitHub and Stripe. All three use HMAC with SHA-256:
//
//	scheme     header                signed text     key
//	github     X-Hub-Signature-256   BODY            the secret's text
//	stripe     Stripe-Signature      TIME.BODY       the secret's text, with its whsec_
//	standard   Webhook-Signature     ID.TIME.BODY    the base64 after whsec_, decoded
//
// Invariants:
//
//   - Nothing parses a body before its signature has matched.
//   - A body is hashed once for each key, however many signatures come with it.
//   - Signatures are compared in constant time. No error quotes a key or a signature.
package webhook
