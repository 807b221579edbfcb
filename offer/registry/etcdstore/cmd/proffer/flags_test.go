package main

import "testing"

// The flags of etcd are declared on a plain flag.FlagSet, and still are read like all others.
func TestFlagsOfEtcdAreReadLikeOthers(t *testing.T) {
	start(t, "--etcd-lease", "5s").await(t, "--etcd-lease: want a whole number")

	p := start(t, "--listen", "127.0.0.1:0", "--registry", "etcd:"+t.TempDir(), "--etcd-lease", "5", "--etcd-lease", "-010")
	p.await(t, "warning: --etcd-lease is repeated")
	p.await(t, "--etcd-lease -10: want a number of seconds above 0")

	t.Setenv("PROFFER_ETCD_LEASE", "5s")
	start(t).await(t, "PROFFER_ETCD_LEASE is not a whole number")
}
