package replayrules

// Adopts lets a run take up a change in the behaviour of a worker or an SDK. The run records the change as
// a version whose name begins with "edri.", at the first point where the behaviour differs. So the history
// alone says how it replays, whichever SDK has begun the run.
const Adopts = 5

// ChangeCleanup is the change by which an ending run stops its branches, and waits for their cleanup.
const ChangeCleanup = "edri.cleanup"

// ChangeEndings is the change by which a canceled run lets its awaited children clean up, and a compensation waits
// for the steps that it has not awaited. Runs with Defaults07 do both without recording it.
const ChangeEndings = "edri.endings"
