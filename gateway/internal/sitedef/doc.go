// Package sitedef loads and checks the definition of a site: site.yaml, types.yaml, pages and static files.
//
// [Load] reports every mistake with its file and line. This package never calls the cluster.
// All requests share the loaded [Site] without a lock, so other packages must only read it.
package sitedef
