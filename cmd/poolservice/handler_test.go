package main

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
)

func TestAKnownErrorHasItsOwnStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := proffer.Start(proffer.Config{})
		require.NoError(t, err)
		defer c.Close()

		_, err = c.AddAgent(proffer.Agent{Name: "w", Resources: "cpus:1"}, shout.Executor(upper))
		require.NoError(t, err)

		for text, status := range map[string]int{"hello": http.StatusOK, "": http.StatusBadRequest} {
			answer := httptest.NewRecorder()
			shoutHandler(c.Jobs())(answer, httptest.NewRequest("POST", "/shout/gold?text="+text, nil))
			require.Equal(t, status, answer.Code)
		}
	})
}
