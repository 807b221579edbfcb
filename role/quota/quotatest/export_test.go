package quotatest

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
)

const ClusterCount = clusterCount

// CheckSome is Check with fewer clusters, for the short forms of the tests.
func CheckSome(t TB, count int, divide divideFunc, options ...Option) {
	check(t, count, divide, options)
}

// DigestsOfClusters change with any number in Check's clusters. The second one also changes with their order.
func DigestsOfClusters() (unordered, ordered string) {
	var codes []string
	for _, c := range generate(clusterCount, nil) {
		var code strings.Builder
		writeCode(&code, c)
		codes = append(codes, code.String())
	}
	return digest(slices.Sorted(slices.Values(codes))), digest(codes)
}

func digest(texts []string) string {
	hash := fnv.New64a()
	hash.Write([]byte(strings.Join(texts, "")))
	return fmt.Sprintf("%x", hash.Sum64())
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
