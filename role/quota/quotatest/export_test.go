package quotatest

import (
	"fmt"
	"hash/fnv"
	"strings"
)

const ClusterCount = clusterCount

// CheckSome is Check with fewer clusters, for the short forms of the tests.
func CheckSome(t TB, count int, divide divideFunc, options ...Option) {
	check(t, count, divide, options)
}

// DigestOfClusters changes with any number or any position of Check's clusters.
func DigestOfClusters() string {
	var code strings.Builder
	for _, c := range generate(clusterCount, nil) {
		writeCode(&code, c)
	}

	digest := fnv.New64a()
	digest.Write([]byte(code.String()))
	return fmt.Sprintf("%x", digest.Sum64())
}

// Features returns the names of the features in a call's arguments.
func Features(total amounts, claims []Claim) []string { return cluster{total, claims}.features() }

// IsValid reports whether a call's arguments are as the comments of Claim promise.
func IsValid(total amounts, claims []Claim) bool { return cluster{total, claims}.isValid() }

// Violated returns the properties that one result violates.
func Violated(total amounts, claims []Claim, got result, tolerance float64) (names []string) {
	o := run(func(amounts, []Claim) result { return got }, cluster{total, claims})
	for _, p := range properties {
		if p.violation(o, tolerance) != nil {
			names = append(names, p.name)
		}
	}
	return names
}
