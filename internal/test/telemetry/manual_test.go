package telemetry_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/propagation"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
)

const resize proffer.Func[int, int] = "resize"

// start returns a cluster with one slot.
func start(t *testing.T, run func(context.Context, int) (int, error)) *proffer.Cluster {
	c, err := proffer.Start(proffer.Config{})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, c.Close()) })

	_, err = c.AddAgent(proffer.Agent{Name: "w", Resources: "cpus:1"}, resize.Executor(run))
	require.NoError(t, err)
	return c
}

func TestATraceCrossesACall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spans := tracetest.NewSpanRecorder()
		tracer := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans)).Tracer("test")

		c := start(t, func(ctx context.Context, photo int) (int, error) {
			carrier := propagation.MapCarrier(proffer.CallOf(ctx).Headers)
			ctx, span := tracer.Start(propagation.TraceContext{}.Extract(ctx, carrier), "resize")
			defer span.End()

			return photo, ctx.Err()
		})

		ctx, request := tracer.Start(t.Context(), "request")
		defer request.End()
		job, photo := queue.Job{}, 7

		carrier := propagation.MapCarrier{}
		propagation.TraceContext{}.Inject(ctx, carrier)
		thumbnail, err := resize.Do(proffer.WithHeaders(ctx, carrier), c.Jobs(), job, photo)
		require.NoError(t, err)
		require.Equal(t, photo, thumbnail)

		_, err = resize.Do(ctx, c.Jobs(), job, photo)
		require.NoError(t, err)

		with, without := spans.Ended()[0], spans.Ended()[1]
		require.Equal(t, request.SpanContext().WithRemote(true), with.Parent())
		require.Equal(t, request.SpanContext().TraceID(), with.SpanContext().TraceID())
		require.False(t, without.Parent().IsValid())
	})
}

func TestWaitsMakeAHistogram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := sdkmetric.NewManualReader()
		meter := sdkmetric.NewMeterProvider(sdkmetric.WithReader(reader)).Meter("test")

		waits, err := meter.Float64Histogram("job.wait", metric.WithUnit("s"),
			metric.WithExplicitBucketBoundaries(0.01, 0.1, 1, 10, 100))
		require.NoError(t, err)

		c := start(t, func(ctx context.Context, photo int) (int, error) {
			if call := proffer.CallOf(ctx); call.Attempt == 1 {
				waits.Record(ctx, call.Waited.Seconds())
			}

			time.Sleep(6 * time.Second)
			return photo, nil
		})

		var calls sync.WaitGroup
		for photo := range 4 {
			calls.Go(func() {
				_, err := resize.Do(t.Context(), c.Jobs(), queue.Job{}, photo)
				assert.NoError(t, err)
			})
		}
		calls.Wait()

		var all metricdata.ResourceMetrics
		require.NoError(t, reader.Collect(t.Context(), &all))

		got := all.ScopeMetrics[0].Metrics[0].Data.(metricdata.Histogram[float64]).DataPoints[0]
		require.EqualValues(t, 4, got.Count)
		require.Equal(t, []uint64{1, 2, 0}, got.BucketCounts[3:])
		require.InDelta(t, 0+6+12+18, got.Sum, 2)
	})
}
