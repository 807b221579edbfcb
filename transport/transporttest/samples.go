package transporttest

import (
	"reflect"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

// messageTypes has every type of message. A test compares it with the source of package msg.
var messageTypes = []msg.Message{
	msg.Subscribe{}, msg.Teardown{}, msg.Accept{}, msg.Decline{}, msg.Revive{}, msg.Suppress{}, msg.Kill{}, msg.ShutdownExecutor{},
	msg.Acknowledge{}, msg.Reconcile{}, msg.ToExecutor{}, msg.UpdateFramework{}, msg.Subscribed{}, msg.Offers{}, msg.Rescind{},
	msg.Update{}, msg.FromExecutor{}, msg.Failure{}, msg.Error{}, msg.Heartbeat{}, msg.AcknowledgeOperation{},
	msg.ReconcileOperations{}, msg.SetHint{}, msg.UpdateOperation{}, msg.AckOperation{}, msg.InverseOffers{}, msg.RescindInverse{},
	msg.AcceptInverse{}, msg.DeclineInverse{}, msg.Drain{}, msg.EndDrain{}, msg.RegisterAgent{}, msg.ReregisterAgent{},
	msg.UpdateAgent{}, msg.UnregisterAgent{}, msg.Pong{}, msg.StatusUpdate{}, msg.OperationUpdate{}, msg.ExitedExecutor{},
	msg.AgentRegistered{}, msg.AgentReregistered{}, msg.Ping{}, msg.ShutdownAgent{}, msg.RunTasks{}, msg.KillTask{},
	msg.StopExecutor{}, msg.ShutdownFramework{}, msg.FrameworkUpdated{}, msg.StatusAck{}, msg.ApplyOperation{},
	msg.SubscribeExecutor{}, msg.ExecutorUpdate{}, msg.ExecutorMessage{}, msg.ExecutorSubscribed{}, msg.LaunchOnExecutor{},
	msg.KillOnExecutor{}, msg.UpdateAcked{}, msg.ExecutorShutdown{}, msg.ReadFile{}, msg.FileData{}, msg.AwaitRelease{},
	msg.Released{}, msg.MemberReady{}, msg.StartMember{}, msg.UpdateFrameworkAnswer{},
}

// choices has the types of the interfaces within messages.
var choices = map[reflect.Type][]any{
	reflect.TypeFor[msg.Action]():     {msg.LaunchTasks{}, msg.LaunchGroup{}, msg.Change{}, msg.Unsupported{}},
	reflect.TypeFor[reservation.Op](): {reservation.Reserve{}, reservation.Unreserve{}, reservation.Create{}, reservation.Destroy{}, reservation.Resize{}},
}

// samples returns messages of every type with all their fields set, and with every choice for their interfaces.
func samples() (list []msg.Message) {
	for _, m := range messageTypes {
		for _, v := range variants(reflect.TypeOf(m)) {
			list = append(list, v.Interface().(msg.Message))
		}
	}
	return list
}

// variants returns at least one value of a type.
func variants(t reflect.Type) (list []reflect.Value) {
	if x := leaf(t); x != nil {
		return []reflect.Value{reflect.ValueOf(x).Convert(t)}
	}
	switch t.Kind() {
	case reflect.Interface:
		for _, x := range choices[t] {
			list = append(list, variants(reflect.TypeOf(x))...)
		}
	case reflect.Slice:
		list = append(list, reflect.Append(reflect.Zero(t), variants(t.Elem())...))
	case reflect.Map:
		list = append(list, reflect.MakeMap(t))
		list[0].SetMapIndex(variants(t.Key())[0], variants(t.Elem())[0])
	case reflect.Pointer:
		list = append(list, reflect.New(t.Elem()))
		list[0].Elem().Set(variants(t.Elem())[0])
	case reflect.Struct:
		fields, most := make([][]reflect.Value, t.NumField()), 1
		for i := range fields {
			fields[i] = variants(t.Field(i).Type)
			most = max(most, len(fields[i]))
		}
		for n := range most {
			list = append(list, reflect.New(t).Elem())
			for i, values := range fields {
				list[n].Field(i).Set(values[n%len(values)])
			}
		}
	}
	return list
}

// leaf returns a value that converts to t, or nil if t must be built from its parts.
func leaf(t reflect.Type) any {
	const resources = "cpus(web):1.5;mem:64;ports:[80-89]"
	switch reflect.Zero(t).Interface().(type) {
	case resource.Resources:
		return resource.MustParse(resources)
	case resource.Resource:
		for r := range resource.MustParse(resources).All() {
			return r
		}
	case resource.Quantities:
		return must(resource.ParseQuantities("cpus:1.5"))
	case resource.Limits:
		return must(resource.ParseLimits("cpus:1.5"))
	case resource.Attributes:
		return must(resource.ParseAttributes("rack:r1"))
	case offer.Constraints:
		return offer.Constraints{"web": {{Attributes: []offer.Constraint{{By: offer.ByAttribute, Name: "rack", Is: offer.Exists}}}}}
	case msg.UUID:
		return msg.UUID{0: 1, 15: 255}
	case []byte:
		return []byte{0, '\n', 255}
	}
	switch v := reflect.Zero(t); {
	case t.Kind() == reflect.Bool:
		return true
	case t.Kind() == reflect.String:
		return "a \"café\"\n"
	case t.Kind() == reflect.Int64:
		return int64(1<<53 + 1) // a float64 cannot hold it
	case v.CanInt() || v.CanUint() || v.CanFloat():
		return 1
	}
	return nil
}

// must is for constant texts.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
