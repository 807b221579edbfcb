package awake_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/awake"
)

func TestWithoutAPauseItIsAnOrdinaryTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := awake.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		stop := awake.AfterFunc(time.Minute, func() { t.Error("called after stop") })
		time.Sleep(59 * time.Second)
		stop()
		<-ctx.Done()
		require.Equal(t, time.Minute, time.Since(start))
		require.Equal(t, context.DeadlineExceeded, ctx.Err())
		time.Sleep(time.Hour)
	})
}
