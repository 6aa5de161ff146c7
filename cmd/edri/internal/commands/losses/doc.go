// Package losses implements `edri losses`, which lists and dismisses the losses of subscriptions and links.
package losses
