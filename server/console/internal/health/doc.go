// Package health finds what needs a person, for the console's overview and the badges of its navigation.
package health
