package long

import (
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"
)

const (
	mostFixedCases = 200
	fixedCaseBytes = 1 << 18
)

// CheckCovering is rapid.Check for a test that also asserts what its cases have reached, such as every kind of operation. A few random
// cases can miss that by chance. So it goes on with a fixed series of cases until isCovered is true, and the seed cannot fail the test.
func CheckCovering(t *testing.T, isCovered func() bool, property func(*rapid.T)) {
	t.Helper()
	rapid.Check(t, property)

	random := rand.NewChaCha8([32]byte{})
	for range mostFixedCases {
		if isCovered() || t.Failed() {
			return
		}

		input := make([]byte, fixedCaseBytes)
		_, _ = random.Read(input) // it never fails
		t.Run("fixed case", func(t *testing.T) { rapid.MakeFuzz(property)(t, input) })
	}
}
