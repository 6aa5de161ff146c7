package replayrules

// Timeouts lets a step's total timeout end its wait for a permit. It also lets a timeout of the code end the wait
// for a step that does not stop. Both ends are inputs in the history.
const Timeouts = 5
