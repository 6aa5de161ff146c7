// Package headers reads the headers of requests, and has the header names and values that answers share.
// It also cleans the file names and media types of uploads and downloads. It knows nothing about sites.
package headers
