module github.com/edri-io/edri/integration/webhooks

go 1.27.0

replace github.com/edri-io/edri => ../..

require (
	github.com/cloudevents/sdk-go/v2 v2.16.2
	github.com/edri-io/edri v0.0.0
	github.com/standard-webhooks/standard-webhooks/libraries v1.4.2
)

require (
	connectrpc.com/connect v1.21.1 // indirect
	github.com/json-iterator/go v1.1.12 // indirect
	github.com/modern-go/concurrent v0.0.0-20180306012644-bacd9c7ef1dd // indirect
	github.com/modern-go/reflect2 v1.0.2 // indirect
	go.uber.org/multierr v1.11.0 // indirect
	go.uber.org/zap v1.27.0 // indirect
	golang.org/x/text v0.45.0 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
)
