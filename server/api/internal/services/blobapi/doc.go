// Package blobapi serves the service Blobs, and the routes under /v1/blobs/.
package blobapi
