// Package workflow implements `edri workflow`, which starts, inspects and repairs workflow runs.
package workflow
