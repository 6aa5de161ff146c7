// Package worker implements `edri worker`, which runs programs that handle events.
package worker
