package feature

// RunKeys adds the causes of starts, the keys of runs, hashed ids of their calls, and the operation
// that sets a run's replay rules.
const RunKeys = 5
