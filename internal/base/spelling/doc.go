// Package spelling finds the name that a person meant when they mistyped it.
package spelling
