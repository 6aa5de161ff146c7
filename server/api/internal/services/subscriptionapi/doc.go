// Package subscriptionapi has the handlers for the services Subscriptions and Losses.
package subscriptionapi
