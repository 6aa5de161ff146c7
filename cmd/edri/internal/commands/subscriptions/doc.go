// Package subscriptions implements `edri subscriptions`, which manages and consumes subscriptions.
package subscriptions
