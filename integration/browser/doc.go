// Package browser has tests in which a browser uses examples/shop, forms and the console. It is a module of its
// own, so that the library that drives Chromium stays out of edri's.
package browser
