// Package console implements `edri console`, which opens the web console in a browser.
package console
