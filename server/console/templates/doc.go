// Package templates has the HTML of the console's pages, and the functions that they may call.
//
// A page's template gets its visit as $. Files whose names begin with _ define the parts that pages share.
package templates
