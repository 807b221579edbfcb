package proffer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
)

func TestOnlyAMasterWithADirWaitsLongForAWrite(t *testing.T) {
	for want, cfg := range map[time.Duration]Config{
		20 * time.Second: {},
		5 * time.Minute:  {Dir: "state"},
		time.Second:      {Dir: "state", Adjust: func(c *master.Config) { c.StoreTimeout = time.Second }},
	} {
		settings := cfg.masterSettings()
		settings.Entropy = [16]byte{1}

		m, err := master.New(settings)
		require.NoError(t, err)
		require.Equal(t, want, m.StoreTimeout())
	}
}
