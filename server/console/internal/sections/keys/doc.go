// Package keys is the console's section for buckets and keys.
package keys
