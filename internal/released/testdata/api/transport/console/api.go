package console

import context "context"
import offer "github.com/proffer-go/proffer/offer"
import master "github.com/proffer-go/proffer/offer/master"
import host "github.com/proffer-go/proffer/transport/host"
import mesosv1 "github.com/proffer-go/proffer/transport/mesosv1"
import http "net/http"

type Console struct{ _ [0]func() }

func (*Console) Close() error { panic(0) }

func (*Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { panic(0) }

func New(node *host.MasterNode, api *mesosv1.Server, o Options) *Console { panic(0) }

type Options struct {
	Authorize func(master.Request) error
	MayRead   func(ctx context.Context, principal string, f offer.FrameworkID) error
}
