// Package sample makes the data of benchmarks. It compresses about as well as an application's JSON.
// Data that repeats would favour whichever system compresses.
package sample
