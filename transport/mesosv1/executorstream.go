package mesosv1

import (
	"net/http"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// executorEventWriter writes the events of a subscription, SUBSCRIBED first. It delays earlier events, because the agent acknowledges the
// updates in a SUBSCRIBE before it answers it.
type executorEventWriter struct {
	w          http.ResponseWriter
	subscribed bool
	early      []event
}

func (o *executorEventWriter) write(e event) error {
	if _, ack := e.body.(msg.UpdateAcked); ack && !o.subscribed {
		o.early = append(o.early, e)
		return nil
	}
	if err := writeEvent(o.w, e, wire.EncodeExecutorEvent); err != nil {
		return err
	}
	if _, ok := e.body.(msg.ExecutorSubscribed); ok {
		o.subscribed = true
		for _, e := range o.early {
			if err := writeEvent(o.w, e, wire.EncodeExecutorEvent); err != nil {
				return err
			}
		}
		o.early = nil
	}
	return nil
}
