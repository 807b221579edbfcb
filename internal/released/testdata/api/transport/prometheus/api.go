package prometheus

import offer "github.com/proffer-go/proffer/offer"
import master "github.com/proffer-go/proffer/offer/master"
import io "io"

const ContentType = "text/plain; version=0.0.4; charset=utf-8"

func WriteAllocator(w io.Writer, a *offer.Allocator) { panic(0) }

func WriteMaster(w io.Writer, m master.MetricsResult, roles master.RolesResult, frameworks master.FrameworksResult) {
	panic(0)
}
