// Package workflowapi has the handlers for the services Workflows, Repairs and Queues.
package workflowapi
