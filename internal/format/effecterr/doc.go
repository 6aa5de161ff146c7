// Package effecterr says which refusals of a handler's or step's effects are final.
//
// Some refusals protect against doing work twice, but only for a while. A start is refused while its run is open, and an
// event while the cluster remembers its id. A retry could outlast such a refusal, and then do the work again. The Python
// and TypeScript consumers have the same rule.
package effecterr
