package inproc

import "github.com/proffer-go/proffer/offer/registry"

// Store returns the registry of the masters.
func (c *Cluster) Store() registry.Store { return c.store }
