// Package chart tests what Helm renders from the chart, for new and for existing installations.
// A small server plays Kubernetes. Package deploy runs the chart with the real one.
package chart
