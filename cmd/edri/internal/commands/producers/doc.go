// Package producers implements `edri producers`, which lists and deletes the producer names of imports.
package producers
