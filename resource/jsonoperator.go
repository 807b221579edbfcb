package resource

import "github.com/proffer-go/proffer/role"

// parseJSONItems reads an operator's JSON strictly (docs/resources.md §4).
func parseJSONItems(text string, o options) ([]entry, error) {
	p := newScanner(text)
	p.strict = true
	var items []entry
	var seen kindTable
	err := p.resources(func(n, off int, w Wire, st stated) error {
		if w.Role == nil && len(w.Resource.Reservations) == 0 && o.defaultRole != role.Default {
			r := string(o.defaultRole)
			w.Role = &r
			if _, err := roleText(r); err != nil {
				return at(off, why(err, "default role"))
			}
		}
		if err := checkStated(&w, st, off); err != nil {
			return err
		}
		e, err := entryOfWire(w, &o)
		if err != nil {
			return at(off, err)
		}
		if !seen.agrees(e.m.name, e.m.kind) {
			return at(off, why(ErrMixedKinds, "%s is %s here, but has another kind before: give each name one kind", excerpt(e.m.name), e.m.kind))
		}
		items = append(items, e)
		return nil
	})
	return items, err
}

// stated has the offsets of fields that an operator must not set, or 0 if the field is absent.
type stated struct{ reservation, allocation, provider, revocable, shared, volume int }

// checkStated checks one item, as written, by the rules that Parse documents.
func checkStated(w *Wire, st stated, off int) error {
	for _, f := range [...]struct {
		off  int
		what string
	}{
		{st.revocable, "revocable"}, {st.shared, "shared"}, {st.allocation, "allocation_info"},
		{st.provider, "provider_id"}, {st.volume, "disk.volume"},
	} {
		if f.off > 0 {
			return at(f.off, why(ErrOperator, "%s", f.what))
		}
	}
	if w.Resource.IsPersistentVolume() {
		return at(off, why(ErrOperator, "a persistent volume"))
	}
	if st.reservation > 0 {
		return at(st.reservation, why(ErrOperator, "a DYNAMIC reservation"))
	}
	if w.Resource.IsDynamicallyReserved() {
		return at(off, why(ErrOperator, "a DYNAMIC reservation"))
	}
	if d := w.Resource.Disk; d != nil && d.Source != nil && d.Source.Type != SourcePath && d.Source.Type != SourceMount {
		return at(off, why(ErrOperator, "a disk source of type %s", d.Source.Type))
	} else if d != nil && d.Source != nil {
		if err := visible("disk root", d.Source.Root); err != nil {
			return at(off, err)
		}
	}
	return nil
}
