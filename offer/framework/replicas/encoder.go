package replicas

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// An encoder writes a record exactly as json.Marshal does. Each pass encodes the record, but changes few replicas, so the encoder keeps
// the JSON of each replica. It finds the changed ones by comparing them with copies, so other code need not report a change.
//
// The methods savesAs must compare every saved field. TestEncoderSeesEverySavedField checks that.
type encoder struct {
	replicas []encodedReplica // by index
	buffer   []byte
}

type encodedReplica struct {
	from replica // a copy that shares no saved field with the record
	text []byte  // nil: from is not set
}

// encode returns the JSON of rec, which is valid until the next call.
func (e *encoder) encode(rec *record) ([]byte, error) {
	if len(rec.Replicas) == 0 {
		return json.Marshal(rec)
	}

	frame := *rec
	frame.Replicas = []*replica{nil}
	text, err := json.Marshal(&frame)
	if err != nil {
		return nil, err
	}
	before, after, _ := bytes.Cut(text, []byte(`"replicas":[null]`)) // within a string, its quotes would be escaped

	if err := e.renew(rec.Replicas); err != nil {
		return nil, err
	}

	out := append(e.buffer[:0], before...)
	out = append(out, `"replicas":[`...)
	for i := range e.replicas {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, e.replicas[i].text...)
	}
	out = append(out, ']')

	e.buffer = append(out, after...)
	return e.buffer, nil
}

// renew encodes the replicas that have changed.
func (e *encoder) renew(replicas []*replica) error {
	if len(e.replicas) != len(replicas) {
		e.replicas = make([]encodedReplica, len(replicas))
	}

	for i, r := range replicas {
		known := &e.replicas[i]
		if known.text != nil && r.savesAs(&known.from) {
			continue
		}

		text, err := json.Marshal(r)
		if err != nil {
			return err
		}
		*known = encodedReplica{from: r.clone(), text: text}
	}
	return nil
}

func (r *replica) savesAs(other *replica) bool {
	return r.Version == other.Version && r.Proven == other.Proven && r.Suspect == other.Suspect &&
		r.Task.savesAs(other.Task) && r.Successor.savesAs(other.Successor) && r.Volume.savesAs(other.Volume)
}

func (t *task) savesAs(other *task) bool {
	if t == nil || other == nil {
		return t == other
	}

	return t.ID == other.ID && t.Version == other.Version && t.Unhealthy == other.Unhealthy && t.Stopping == other.Stopping &&
		t.place.savesAs(&other.place) && slices.Equal(t.Ports, other.Ports)
}

func (v *volume) savesAs(other *volume) bool {
	if v == nil || other == nil {
		return v == other
	}

	return v.ID == other.ID && v.Stage == other.Stage && v.Operation == other.Operation && v.Executor == other.Executor &&
		v.Membership == other.Membership && v.Unsettled == other.Unsettled && v.Reserved.Equal(other.Reserved) &&
		v.place.savesAs(&other.place) && slices.Equal(v.Ports, other.Ports)
}

func (p *place) savesAs(other *place) bool {
	return p.Agent == other.Agent && p.Host == other.Host && p.AgentIP == other.AgentIP && p.AgentPort == other.AgentPort &&
		maps.Equal(p.Attributes, other.Attributes)
}

func (r *replica) clone() replica {
	made := *r
	made.Task = r.Task.clone()
	made.Successor = r.Successor.clone()
	made.Volume = r.Volume.clone()
	return made
}

func (t *task) clone() *task {
	if t == nil {
		return nil
	}

	made := *t
	made.Ports = slices.Clone(t.Ports)
	made.Attributes = maps.Clone(t.Attributes)
	return &made
}

func (v *volume) clone() *volume {
	if v == nil {
		return nil
	}

	made := *v
	made.Ports = slices.Clone(v.Ports)
	made.Attributes = maps.Clone(v.Attributes)
	return &made
}
