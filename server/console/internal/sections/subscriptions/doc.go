// Package subscriptions is the console's section for subscriptions and dead letters.
package subscriptions
