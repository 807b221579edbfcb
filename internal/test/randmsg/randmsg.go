// Package randmsg makes random messages, for tests that compare a shortcut with the plain way. It finds their fields by reflection, so it
// also fills those that are added later.
package randmsg

import (
	"math/rand/v2"
	"reflect"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

var someResources = []resource.Resources{resource.MustParse("cpus:1"), resource.MustParse("cpus:2;mem:64;ports:[80-90]")}

// Value returns a random T. It has plain texts and usual resources, but makes no sense.
func Value[T any](random *rand.Rand) (x T) {
	Fill(random, reflect.ValueOf(&x).Elem())
	return x
}

// Fill gives v a random value, as [Value] does.
func Fill(random *rand.Rand, v reflect.Value) {
	switch x := v.Addr().Interface().(type) {
	case *resource.Resources:
		*x = someResources[random.IntN(len(someResources))]
		return
	case *resource.Quantities:
		*x = someResources[random.IntN(len(someResources))].Quantities()
		return
	case *msg.Action:
		if random.IntN(4) == 0 {
			*x = Value[msg.LaunchGroup](random)
		} else {
			*x = Value[msg.LaunchTasks](random)
		}
		return
	}

	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		v.SetInt(random.Int64() >> random.IntN(64))
	case reflect.Uint8, reflect.Uint16, reflect.Uint64:
		v.SetUint(random.Uint64N(4))
	case reflect.String:
		v.SetString(strings.Repeat("ab,]"[random.IntN(4):], 1+random.IntN(4)))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		Fill(random, v.Elem())
	case reflect.Slice:
		length := random.IntN(3)
		v.Set(reflect.MakeSlice(v.Type(), length, length))
		fillItems(random, v)
	case reflect.Array:
		fillItems(random, v)
	case reflect.Map:
		fillMap(random, v)
	case reflect.Struct:
		fillFields(random, v)
	}
}

func fillItems(random *rand.Rand, v reflect.Value) {
	for i := range v.Len() {
		Fill(random, v.Index(i))
	}
}

func fillMap(random *rand.Rand, v reflect.Value) {
	key := reflect.New(v.Type().Key()).Elem()
	value := reflect.New(v.Type().Elem()).Elem()
	Fill(random, key)
	Fill(random, value)

	v.Set(reflect.MakeMap(v.Type()))
	v.SetMapIndex(key, value)
}

// fillFields fills most fields of a small struct, and half of those of a large one.
func fillFields(random *rand.Rand, v reflect.Value) {
	for i := range v.NumField() {
		chosen := random.IntN(2) == 0 || random.IntN(v.NumField()+1) < 2
		if chosen && v.Field(i).CanSet() {
			Fill(random, v.Field(i))
		}
	}
}
