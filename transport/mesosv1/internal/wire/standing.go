package wire

import (
	"encoding/json"
	"reflect"

	"github.com/proffer-go/proffer/offer/msg"
)

// heartbeat is the event for schedulers. Without a standing it has only its type, as in Mesos.
var heartbeat = kind{reflect.TypeFor[msg.Heartbeat](), func(o *Object, m msg.Message) msg.Message {
	beat, _ := m.(msg.Heartbeat)
	if o.extended() {
		Pointer(o, "standing", &beat.Standing, standing)
	}
	return beat
}}

func standing(o *Object, s *msg.Standing) {
	Number(o, "workers", &s.Workers, May)
	Flag(o, "any_function", &s.AnyFunction)
	Texts(o, "functions", &s.Functions)
	List(o, "at_limit", &s.AtLimit, roleAtLimit)
	Flag(o, "recovering", &s.Recovering)
	Number(o, "awaited_agents", &s.AwaitedAgents, May)
	Own(o, "lacking", May, len(s.Lacking) > 0, func(b []byte) error { return json.Unmarshal(b, &s.Lacking) },
		func() ([]byte, error) { return json.Marshal(s.Lacking) })
	Texts(o, "had_turn", &s.HadTurn)
	List(o, "obstacles", &s.Obstacles, obstacle)
	List(o, "weights", &s.Weights, weight)
}

func obstacle(o *Object, x *msg.Obstacle) {
	Text(o, "role", &x.Role, Must)
	Number(o, "shape", &x.Shape, Must)
	Text(o, "cause", &x.Cause, Must)
	Text(o, "detail", &x.Detail, May)
}

func roleAtLimit(o *Object, r *msg.RoleAtLimit) {
	Text(o, "role", &r.Role, Must)
	Text(o, "limited", &r.Limited, Must)
	amountsByName(o, "limit", !r.Limit.IsEmpty(), &r.Limit)
	Flag(o, "awaits_agents", &r.AwaitsAgents)
}
