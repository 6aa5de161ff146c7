// Package errortext prepares messages and stack traces for a history, which needs short and valid UTF-8.
package errortext
