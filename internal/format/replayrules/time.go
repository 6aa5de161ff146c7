package replayrules

// TimersInOrder lets a worker make calls in which a timer comes before the inputs that arrived after it.
// The history marks each such call (run.CallRecord.Ordered).
const TimersInOrder = 5

// TooEarly is the type of a worker's error for a query whose answer depends on the time of a call that is not
// committed. The leader asks again after the run's next advance.
const TooEarly = "edri.too_early"
