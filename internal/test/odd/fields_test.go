package odd_test

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

// neverDrawn lists the fields that the generators leave out, such as "Job.Data", each with its reason.
var neverDrawn = map[string]string{}

// A field counts only in a value that the product accepts, because a refused call tests little.
func TestGeneratorsDrawEveryField(t *testing.T) {
	allocator, err := offer.New(offer.Config{Rules: offer.DefaultRules(offer.V2)})
	require.NoError(t, err)
	require.NoError(t, allocator.AddFramework(0, offer.FrameworkSpec{ID: "f", Roles: []role.Name{"a"}}))
	q, err := queue.New(queue.Config{})
	require.NoError(t, err)

	drawn := fieldSet{}
	for seed := range uint64(1000) {
		d := newDice(rand.NewPCG(seed, 0))

		if hint := d.hint(agentIDs); hint != nil && allocator.SetHint(0, "f", "a", hint) == nil {
			drawn.add(*hint)
			for _, shape := range slices.Concat(hint.Shapes, hint.More) {
				drawn.add(shape)
			}
		}

		if job := d.job("job", agentIDs); q.Submit(0, job) == nil {
			drawn.add(job)
			require.NoError(t, q.Cancel(0, job.ID))
		}
	}

	for _, value := range []any{offer.Hint{}, offer.Shape{}, queue.Job{}} {
		for name := range exportedFields(value) {
			switch isListed := neverDrawn[name] != ""; {
			case !drawn[name] && !isListed:
				t.Errorf("%s is never drawn: draw it in demands_test.go, or list it in neverDrawn with a reason", name)
			case drawn[name] && isListed:
				t.Errorf("%s is drawn: remove it from neverDrawn", name)
			}
		}
	}
}

// fieldSet has the fields that were not zero in some value.
type fieldSet map[string]bool

func (s fieldSet) add(value any) {
	for name, field := range exportedFields(value) {
		s[name] = s[name] || !field.IsZero()
	}
}

// exportedFields returns the fields of a struct, under names such as "Hint.Unit".
func exportedFields(value any) map[string]reflect.Value {
	v := reflect.ValueOf(value)
	fields := map[string]reflect.Value{}
	for field, content := range v.Fields() {
		if field.IsExported() {
			fields[v.Type().Name()+"."+field.Name] = content
		}
	}
	return fields
}
