// Package links is the console's section for links to other clusters.
package links
