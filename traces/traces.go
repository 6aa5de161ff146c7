package traces

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/format/spans"
)

// warnEvery limits the warnings about a collector that fails.
const warnEvery = time.Minute

// Use makes edri record its spans with a provider that the program has set up. Call it before other work begins.
func Use(provider trace.TracerProvider) {
	spans.Use(recorder{provider.Tracer("github.com/edri-io/edri")})
}

// Start exports spans by OTLP if the OTEL_ variables ask for it. It then also sets OpenTelemetry's global provider and
// propagator, so the program's own spans join the traces. service is the default of OTEL_SERVICE_NAME.
//
// If the variables are invalid, Start logs a warning and the program runs without traces. The logger may be nil.
// Call stop before the program ends. It sends the remaining spans, and waits for at most 2 s, or for
// OTEL_BSP_EXPORT_TIMEOUT if that is set.
func Start(service string, logger *slog.Logger) (stop func()) {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	to, err := readSettings(os.Getenv)
	if err != nil {
		logger.Warn("traces are off", "error", err)
	}
	if to == nil || checking.On() {
		return func() {}
	}
	warn := seldom(func(err error) { logger.Warn("traces have a problem", "error", err) })
	otel.SetErrorHandler(otel.ErrorHandlerFunc(warn))
	self, err := resource.New(context.Background(),
		resource.WithAttributes(attribute.String("service.name", service)), resource.WithHost(), resource.WithProcessPID(),
		resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil { // self has the attributes that are valid
		warn(err)
	}
	batcher := sdk.WithBatcher(otlptrace.NewUnstarted(newUploader(to)), sdk.WithExportTimeout(longestUpload))
	provider := sdk.NewTracerProvider(sdk.WithResource(self), sdk.WithIDGenerator(ids{}), batcher)
	otel.SetTracerProvider(provider)
	otel.SetTextMapPropagator(propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{}))
	Use(provider)
	logger.Info("exporting traces", "collector", to.url.Host, "protocol", to.protocol)
	return func() {
		ctx, cancel := context.WithTimeout(context.Background(), to.flushTime)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			logger.Warn("the last spans were not exported", "collector", to.url.Host, "error", err)
		}
	}
}

// seldom returns a function that calls f at most once in warnEvery.
func seldom(f func(error)) func(error) {
	var mu sync.Mutex
	var last time.Time
	return func(err error) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(last) >= warnEvery {
			last = time.Now()
			f(err)
		}
	}
}
