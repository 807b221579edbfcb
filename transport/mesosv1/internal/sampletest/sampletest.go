// Package sampletest draws random messages for tests of the API's codec. It finds their fields by reflection, so it also sets new ones.
package sampletest

import (
	"reflect"
	"time"

	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/resource/resourcetest"
	"github.com/proffer-go/proffer/role"
)

// Fill sets random fields of v, or with full all of them.
func Fill(t *rapid.T, v reflect.Value, full bool) { filler{t, full}.fill(v) }

// filler makes messages: with full every field is set.
type filler struct {
	t    *rapid.T
	full bool
}

func (g filler) yes() bool { return g.full || rapid.Bool().Draw(g.t, "set") }

// opaques are values of the fields that are carried as they came.
var opaques = map[string]string{
	"Container": `{"type":"MESOS","network_infos":[{"name":"\u2028","groups":["a","b"]}],"linux_info":{"share_cgroups":false},"volumes":[{"container_path":"p","mode":"RW"}]}`,
	"Discovery": `{"visibility":"CLUSTER","ports":{"ports":[{"number":1}]}}`,
	"Secret":    `{"type":"VALUE","value":{"data":"/+8="}}`,
}

// own are the values that cannot be made by their kind.
func (g filler) own(v reflect.Value) bool {
	switch p := v.Addr().Interface().(type) {
	case *resource.Resources:
		*p = resourcetest.Bare().Draw(g.t, "resources").Add(resource.MustParse("cpus:1"))
	case *resource.Resource:
		*p = resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: 5000}
	case *resource.Quantities:
		*p = resourcetest.Quantities().Draw(g.t, "quantities").Add(resource.SumQuantities(resource.Quantity{Name: "cpus", Amount: 1}))
	case *resource.Limits:
		*p, _ = resource.NewLimits(resource.Quantity{Name: "cpus", Amount: 1500})
	case *resource.Attributes:
		*p, _ = resource.ParseAttributes("rack:r1;zone:7;ports:[1-5]")
	case *offer.Constraints:
		*p = offer.Constraints{"a": {{}}}
		g.fill(reflect.ValueOf((*p)["a"]).Index(0))
	case *offer.Constraint:
		*p = offer.Constraint{Name: "rack", Is: offer.Exists}
	case *msg.CheckInfo: // of one kind
		*p = msg.CheckInfo{Delay: 1, Interval: time.Second, Timeout: time.Hour, TCP: &msg.TCPCheck{Port: 1}}
	case *msg.CheckStatus:
		*p = msg.CheckStatus{Kind: msg.CheckHTTP, HTTPStatus: new(int)}
	case *role.Name:
		*p = rapid.SampledFrom([]role.Name{"a", "b/c"}).Draw(g.t, "role")
	case *msg.Reason:
		*p = msg.ReasonGCError
	case *msg.Filters:
		*p = rapid.SampledFrom([]msg.Filters{{None: true}, {Refuse: 1}, {Refuse: time.Hour}}).Draw(g.t, "filters")
	case *msg.TaskState:
		*p = msg.TaskState(rapid.IntRange(1, 13).Draw(g.t, "state"))
	case *msg.OperationState:
		*p = msg.OperationState(rapid.IntRange(1, 9).Draw(g.t, "state"))
	case *offer.Answer:
		*p = offer.Declined
	case *msg.Source:
		*p = msg.SourceExecutor
	case *msg.ExecutorType:
		*p = msg.ExecutorDefault
	case *reservation.Op:
		r := resource.MustParse("cpus:1")
		disk := resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: 5000}
		*p = rapid.SampledFrom([]reservation.Op{reservation.Reserve{Resources: r, Source: r}, reservation.Unreserve{Resources: r},
			reservation.Create{Volumes: r}, reservation.Destroy{Volumes: r}, reservation.Resize{Volume: disk, Grow: r},
			reservation.Resize{Volume: disk, Shrink: 1}}).Draw(g.t, "operation")
	case *msg.Action:
		kinds := []msg.Action{msg.LaunchTasks{}, msg.LaunchGroup{}, msg.Change{}}
		x := reflect.New(reflect.TypeOf(rapid.SampledFrom(kinds).Draw(g.t, "action"))).Elem()
		g.fill(x)
		*p = x.Interface().(msg.Action)
	default:
		return false
	}
	return true
}

func (g filler) fill(v reflect.Value) {
	if g.own(v) {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if k := v.Field(i).Type(); k == reflect.TypeFor[msg.Opaque]() {
				v.Field(i).SetString(opaques[v.Type().Field(i).Name])
			} else if g.yes() || k == reflect.TypeFor[reservation.Op]() || k == reflect.TypeFor[msg.UUID]() || k == reflect.TypeFor[resource.Resource]() {
				g.fill(v.Field(i))
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		g.fill(v.Elem())
	case reflect.Slice:
		n := rapid.IntRange(1, 2).Draw(g.t, "length")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			g.fill(v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			g.fill(v.Index(i))
		}
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		g.fill(key)
		g.fill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.String:
		v.SetString(rapid.SampledFrom([]string{"a", "b c", "\u2028<&>\"\\\x00é"}).Draw(g.t, "text"))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int32:
		v.SetInt(int64(rapid.IntRange(1, 1<<31-1).Draw(g.t, "int")))
	case reflect.Int64: // times and durations
		v.SetInt(rapid.Int64Range(1, 1<<62).Draw(g.t, "time"))
	case reflect.Float64:
		v.SetFloat(rapid.Float64Range(0, 1e18).Draw(g.t, "double"))
	case reflect.Uint8, reflect.Uint16, reflect.Uint64:
		v.SetUint(uint64(rapid.IntRange(1, 255).Draw(g.t, "byte")))
	default:
		panic(v.Type())
	}
}
