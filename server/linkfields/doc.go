// Package linkfields is the one table of a link's settings as text. The flags of edri links, the
// rows of edri links show, and the keys under links in a node's file are made from it.
//
// It only converts. The cluster checks the values, and knows their defaults.
package linkfields
