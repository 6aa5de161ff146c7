// Package release holds the version of edri, which all its programs, packages and SDKs share.
package release

// Version has three numbers. The second is the feature level. After a change, run make version, which writes
// the copies in the manifests, the SDKs and the manual.
const Version = "0.8.0"
