package framework_test

import "github.com/proffer-go/proffer/internal/test/pace"

func init() { pace.AuditEveryStep = true }
