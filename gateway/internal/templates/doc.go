// Package templates parses the template of a page. It finds out from the text what the gateway must know
// before it renders the page: the charset, the live blocks, the checkboxes, and whether the page shows the user.
package templates
