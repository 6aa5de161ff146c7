// Package find is the console's section for the search box, which finds anything by its name.
package find
