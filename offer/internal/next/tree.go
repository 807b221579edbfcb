package next

// Children returns the roles directly below role n, sorted by name; read-only.
func (o *Order) Children(n int32) []int32 { return o.roles[n].children }

// HasListedBelow reports whether role n or a role below it has a listed client.
func (o *Order) HasListedBelow(n int32) bool { return o.roles[n].below > 0 }
