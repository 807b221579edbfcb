package replicas

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/resource"
)

// It changes each saved field of a replica in place, also one that is added later.
func TestEncoderSeesEverySavedField(t *testing.T) {
	rec := &record{Name: `"replicas":[null]`, Abandoned: []*abandoned{{Volume: "old"}}}
	var e encoder
	compare := func(changed string) {
		want, err := json.Marshal(rec)
		require.NoError(t, err)

		got, err := e.encode(rec)
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), "after a change of %s", changed)
	}

	compare("nothing")
	rec.addReplicas(3)
	compare("the count")
	changeEachField(t, reflect.ValueOf(rec.Replicas[1]).Elem(), "replica", compare)

	rec.Replicas = rec.Replicas[:1]
	compare("the count")
}

// changeEachField calls changed after each change of v, or of a saved part of it.
func changeEachField(t *testing.T, v reflect.Value, name string, changed func(name string)) {
	switch {
	case v.Type() == reflect.TypeFor[resource.Quantities]():
		v.Set(reflect.ValueOf(resource.MustParseQuantities("cpus:1")))
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() || field.Anonymous {
				changeEachField(t, value, name+"."+field.Name, changed)
			}
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		changed(name)
		changeEachField(t, v.Elem(), name, changed)
		v.SetZero()
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		changed(name)
		changeEachField(t, v.Index(0), name, changed)
	case v.Type() == reflect.TypeFor[map[string]string]():
		attributes := map[string]string{"rack": "a"}
		v.Set(reflect.ValueOf(attributes))
		changed(name)
		attributes["rack"] = "b"
	case v.Kind() == reflect.String:
		v.SetString("new")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	default:
		t.Fatalf("teach this test, and savesAs, the type %v of %s", v.Type(), name)
	}
	changed(name)
}
