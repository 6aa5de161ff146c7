// Package static serves a site's folders of static files. Small files stay in memory, with a compressed copy.
package static
