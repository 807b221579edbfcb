// Package agentid lets a constraint name one agent. Package batch and the allocator must agree on its form.
package agentid

import "github.com/proffer-go/proffer/resource"

// Name is the name of the attribute. Agents do not have it; a reader adds it.
const Name = "proffer/agent"

// Attribute returns the attribute of the agent with this id. Its prefix keeps it from being read as a number.
func Attribute(id string) resource.Attribute {
	return resource.Attribute{Name: Name, Kind: resource.KindText, Text: "id-" + id}
}
