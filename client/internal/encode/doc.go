// Package encode has the encoding rules that a client's calls share with its handlers' effects.
package encode
