module github.com/edri-io/edri/integration/browser

go 1.26.0

require github.com/chromedp/chromedp v0.24.8

require (
	connectrpc.com/connect v1.21.1 // indirect
	github.com/google/uuid v1.6.0 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
)

require (
	github.com/chromedp/cdproto v0.161.4
	github.com/edri-io/edri v0.0.0
	github.com/go-json-experiment/json v0.0.0-20260213210345-44df1a37e875 // indirect
)

replace github.com/edri-io/edri => ../..
