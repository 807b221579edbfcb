// Package readonly lets a node promise that it changes no message, neither after sending nor after receiving it. A transport may then pass
// messages on its links within the program without copying them. A node that calls the program's code keeps its promise with [Copy].
package readonly

import "context"

type key struct{}

// Promise returns the context for Transport.Open of such a node.
func Promise(ctx context.Context) context.Context { return context.WithValue(ctx, key{}, true) }

// Promised reports whether ctx comes from Promise.
func Promised(ctx context.Context) bool { return ctx.Value(key{}) != nil }
