package feature

// RetryContinues makes a retry continue the open work of a run. It makes a reset restore attributes and
// wait for children that clean up, and tells a schedule that its run is under way again.
const RetryContinues = 5
