package tracing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// Config configures a Tracer. OpenTelemetry's environment variables set everything else, such as
// the sampler and the headers for the collector.
type Config struct {
	// Endpoint is the URL of a collector that accepts OTLP over HTTP. If it is empty, the
	// variables of OpenTelemetry name the collector.
	Endpoint string
	// Version is that of the program, and Node the name of this node.
	Version, Node string
	Log           *slog.Logger
	// Exported receives the number of spans that were sent to the collector, or dropped because
	// it does not accept them. It can be nil.
	Exported func(sent, dropped int)
}

// The variables that name a collector or turn traces off.
const (
	endpointVar       = "OTEL_EXPORTER_OTLP_ENDPOINT"
	tracesEndpointVar = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"
	disabledVar       = "OTEL_SDK_DISABLED"
	exporterVar       = "OTEL_TRACES_EXPORTER"
	queueVar          = "OTEL_BSP_MAX_QUEUE_SIZE"
)

// New returns a Tracer that sends its spans to a collector, or nil if none is configured. It does
// not connect to the collector.
func New(ctx context.Context, cfg Config) (*Tracer, error) {
	if !cfg.enabled() {
		return nil, nil //nolint:nilnil // a nil Tracer records nothing
	}
	var options []otlptracehttp.Option
	if cfg.Endpoint != "" {
		target, err := TracesURL(cfg.Endpoint)
		if err != nil {
			return nil, err
		}
		options = append(options, otlptracehttp.WithEndpointURL(target))
	}
	exporter, err := otlptracehttp.New(ctx, options...)
	if err != nil {
		return nil, fmt.Errorf("create the exporter of traces: %w", err)
	}
	return newTracer(ctx, cfg, exporter)
}

// enabled reports whether a collector is configured.
func (c *Config) enabled() bool {
	if strings.EqualFold(os.Getenv(disabledVar), "true") || os.Getenv(exporterVar) == "none" {
		return false
	}
	return c.Endpoint != "" || os.Getenv(endpointVar) != "" || os.Getenv(tracesEndpointVar) != ""
}

// TracesURL returns the URL for traces of a collector, whose own URL can have a path.
func TracesURL(endpoint string) (string, error) {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", fmt.Errorf("%q is not the URL of a collector: use one such as http://localhost:4318", endpoint)
	}
	if !strings.HasSuffix(u.Path, "/v1/traces") {
		u = u.JoinPath("v1", "traces")
	}
	return u.String(), nil
}

// newTracer returns a Tracer with an exporter.
func newTracer(ctx context.Context, cfg Config, exporter sdktrace.SpanExporter) (*Tracer, error) {
	about, err := resource.New(ctx,
		resource.WithTelemetrySDK(),
		resource.WithHost(),
		resource.WithAttributes(attribute.String("service.name", "windrow"),
			attribute.String("service.version", cfg.Version), attribute.String("service.instance.id", cfg.Node)),
		resource.WithFromEnv()) // the last one takes precedence
	if errors.Is(err, resource.ErrPartialResource) {
		cfg.Log.Warn("some attributes of this node are missing in traces: correct OTEL_RESOURCE_ATTRIBUTES", "err", err)
	} else if err != nil {
		return nil, fmt.Errorf("describe this node for traces: %w", err)
	}
	queue := newQueue(exporter, maxQueue(), &cfg)
	provider := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(queue), sdktrace.WithResource(about), sdktrace.WithIDGenerator(ids{}))
	return &Tracer{provider: provider, spans: provider.Tracer("github.com/windrow-dev/windrow")}, nil
}

// defaultQueue is the number of spans that wait for the collector. A busy node creates thousands in
// a second.
const defaultQueue = 8192

func maxQueue() int {
	if n, err := strconv.Atoi(os.Getenv(queueVar)); err == nil && n > 0 {
		return n
	}
	return defaultQueue
}

// Close sends the remaining spans until ctx ends.
func (t *Tracer) Close(ctx context.Context) error {
	if t == nil {
		return nil
	}
	return t.provider.Shutdown(ctx)
}
