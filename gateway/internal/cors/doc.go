// Package cors decides which other origins may read a site or write to it, and answers their preflight requests.
package cors
