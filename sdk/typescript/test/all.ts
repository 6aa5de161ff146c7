// The tests need the cluster of integration/tests/sdk/clients_test.go: go test ./integration/tests/sdk -run TestSDK/typescript
// They share its proxy, so they run in one process, one after the other.
import "./calls.js";
import "./order.js";
import "./gather.js";
import "./rotation.js";
import "./consume.js";
import "./no-result.js";
import "./distance.js";
import "./values.js";
import "./waits.js";
import "./features.js";
import "./handlers.js";
import "./ordering-key.js";
import "./check-stream.js";
import "./decider.js";
import "./decider-code.js";
import "./where.js";
import "./repairs.js";
import "./uploads.js";
import "./missing.js";
import "./restore.js";
import "./faults.js";
