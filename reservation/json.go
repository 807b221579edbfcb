package reservation

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/proffer-go/proffer/resource"
)

// wireOp is the JSON form of an operation (docs/http.md §5): a type, and the field of that type.
type wireOp struct {
	Type      string         `json:"type"`
	Reserve   *wireReserve   `json:"reserve,omitempty"`
	Unreserve *wireUnreserve `json:"unreserve,omitempty"`
	Create    *wireVolumes   `json:"create,omitempty"`
	Destroy   *wireVolumes   `json:"destroy,omitempty"`
	Grow      *wireGrow      `json:"grow_volume,omitempty"`
	Shrink    *wireShrink    `json:"shrink_volume,omitempty"`
}

// wireResources rejects resources that no agent can have, such as half a GPU.
type wireResources struct{ resource.Resources }

func (w *wireResources) UnmarshalJSON(b []byte) (err error) {
	w.Resources, err = resource.DecodeJSON(b)
	return err
}

type wireReserve struct {
	Resources wireResources  `json:"resources"`
	Source    *wireResources `json:"source,omitempty"`
}

type wireUnreserve struct {
	Resources wireResources `json:"resources"`
}

type wireVolumes struct {
	Volumes wireResources `json:"volumes"`
}

type wireGrow struct {
	Volume   *resource.Resource `json:"volume"`
	Addition *resource.Resource `json:"addition"`
}

type wireShrink struct {
	Volume   *resource.Resource `json:"volume"`
	Subtract *wireScalar        `json:"subtract"`
}

type wireScalar struct {
	Value json.RawMessage `json:"value"` // a number, or a string that holds one
}

// MarshalOp encodes op in the JSON of the Mesos v1 API, such as {"type":"RESERVE","reserve":{"resources":[…]}}. The error wraps
// ErrUnknownOp for nil, and ErrMalformed for a Resize that both grows and shrinks, or grows by more than one entry.
func MarshalOp(op Op) ([]byte, error) {
	w := wireOp{Type: Name(op)}
	switch op := op.(type) {
	case Reserve:
		w.Reserve = &wireReserve{Resources: wireResources{op.Resources}}
		if !op.Source.IsEmpty() {
			w.Reserve.Source = &wireResources{op.Source}
		}
	case Unreserve:
		w.Unreserve = &wireUnreserve{Resources: wireResources{op.Resources}}
	case Create:
		w.Create = &wireVolumes{Volumes: wireResources{op.Volumes}}
	case Destroy:
		w.Destroy = &wireVolumes{Volumes: wireResources{op.Volumes}}
	case Resize:
		if err := resizeToWire(&w, op); err != nil {
			return nil, err
		}
	default:
		return nil, ErrUnknownOp
	}
	return json.Marshal(w)
}

func resizeToWire(w *wireOp, op Resize) error {
	if op.Grow.IsEmpty() {
		w.Shrink = &wireShrink{Volume: &op.Volume, Subtract: &wireScalar{Value: json.RawMessage(op.Shrink.String())}}
		return nil
	}
	if op.Shrink != 0 || op.Grow.Len() != 1 {
		return fmt.Errorf("%w: a Resize needs either exactly one resource in Grow, or an amount in Shrink: %s", ErrMalformed, cite(op.Volume))
	}
	for added, count := range op.Grow.All() {
		if count != 1 {
			return fmt.Errorf("%w: Resize.Grow must have exactly one copy of the resource: %s", ErrMalformed, cite(added))
		}
		w.Grow = &wireGrow{Volume: &op.Volume, Addition: &added}
	}
	return nil
}

// UnmarshalOp decodes the JSON of [MarshalOp], with resources in any [resource.Form]. It ignores fields that belong to other types of
// operations. The error wraps [ErrUnknownOp] for an unknown type, and otherwise [ErrMalformed]. To validate the operation, use [Apply].
func UnmarshalOp(b []byte) (Op, error) {
	var w wireOp
	if err := json.Unmarshal(b, &w); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	op, err := w.op()
	if err != nil {
		return nil, fmt.Errorf("%.40q: %w", w.Type, err)
	}
	return op, nil
}

func (w wireOp) op() (Op, error) {
	switch {
	case w.Type == "RESERVE" && w.Reserve != nil:
		op := Reserve{Resources: w.Reserve.Resources.Resources}
		if w.Reserve.Source != nil {
			op.Source = w.Reserve.Source.Resources
		}
		return op, nil
	case w.Type == "UNRESERVE" && w.Unreserve != nil:
		return Unreserve{Resources: w.Unreserve.Resources.Resources}, nil
	case w.Type == "CREATE" && w.Create != nil:
		return Create{Volumes: w.Create.Volumes.Resources}, nil
	case w.Type == "DESTROY" && w.Destroy != nil:
		return Destroy{Volumes: w.Destroy.Volumes.Resources}, nil
	case w.Type == "GROW_VOLUME" && w.Grow != nil:
		return w.Grow.op()
	case w.Type == "SHRINK_VOLUME" && w.Shrink != nil:
		return w.Shrink.op()
	}
	switch w.Type {
	case "RESERVE", "UNRESERVE", "CREATE", "DESTROY", "GROW_VOLUME", "SHRINK_VOLUME":
		return nil, fmt.Errorf("%w: the field that belongs to the type is missing", ErrMalformed)
	}
	return nil, ErrUnknownOp
}

func (w wireGrow) op() (Op, error) {
	if w.Volume == nil || w.Addition == nil {
		return nil, fmt.Errorf("%w: volume and addition are required", ErrMalformed)
	}
	grow, err := resource.New(*w.Addition)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return Resize{Volume: *w.Volume, Grow: grow}, nil
}

func (w wireShrink) op() (Op, error) {
	if w.Volume == nil || w.Subtract == nil {
		return nil, fmt.Errorf("%w: volume and subtract are required", ErrMalformed)
	}
	amount, err := resource.ParseScalar(strings.Trim(string(w.Subtract.Value), `"`))
	if err != nil {
		return nil, fmt.Errorf("%w: subtract: %w", ErrMalformed, err)
	}
	return Resize{Volume: *w.Volume, Shrink: amount}, nil
}
