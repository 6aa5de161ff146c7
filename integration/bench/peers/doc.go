// Command peers loads a server of NATS JetStream or of etcd, or DBOS, as edri bench loads a node, and
// prints the measurement as JSON. The benchmark of a cluster runs it to compare them:
//
//	peers nats append HOST:PORT,... CLIENTS DURATION
//	peers nats deliver HOST:PORT,... CLIENTS DURATION
//	peers nats spaced-append HOST:PORT,... CLIENTS DURATION
//	peers etcd append|get|spaced-append|spaced-get HOST:PORT,... CLIENTS DURATION
//	peers dbos workflow POSTGRES-URL CLIENTS DURATION
//
// It is a module of its own, and so deep that make test-all does not build it: the client
// libraries are large, and who does not compare needs neither them nor the servers, whose
// versions go.mod says too.
package main
