package resource_test

import (
	"fmt"
	"log"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

func ExampleFromAmounts() {
	needs, err := resource.FromAmounts(map[string]float64{"cpus": 0.5, "mem": 2048, "gpus": 0})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(needs)
	// Output: cpus:0.5; mem:2048
}

func TestFromAmountsRefusesBadNumbers(t *testing.T) {
	for _, c := range []struct {
		amount float64
		want   error
	}{{-1, resource.ErrNegative}, {math.NaN(), resource.ErrNotNumber}, {1e30, resource.ErrTooLarge}, {0.0001, resource.ErrTooSmall}} {
		_, err := resource.FromAmounts(map[string]float64{"cpus": 1, "mem": c.amount})
		require.ErrorIs(t, err, c.want)
		require.ErrorContains(t, err, "mem")
	}
	_, err := resource.FromAmounts(map[string]float64{"": 1})
	require.Error(t, err)
}

func TestAUnitAfterAWrongNameGetsTheRightName(t *testing.T) {
	for text, advice := range map[string]string{"cpu:500m": "write cpus:500m", "memory:4Gi": "write mem:4Gi", "RAM:4GB": "write mem:4Gi"} {
		_, err := resource.Parse(text)
		require.ErrorContains(t, err, advice)
		_, err = resource.ParseQuantities(text)
		require.ErrorContains(t, err, advice)
	}
}
