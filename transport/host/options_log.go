package host

import "log/slog"

// Logger lets package proffer log where its nodes do. It finds the method by a type assertion.
func (o *options) Logger() *slog.Logger { return o.logger() }
