package msg

import "github.com/proffer-go/proffer/role"

// UpdateFrameworkAnswer answers an [UpdateFramework] that has WantsAnswer. Answers come in the order of their calls.
type UpdateFrameworkAnswer struct {
	Refusal  string    // why the master keeps the former description; "": it has accepted the new one
	Role     role.Name // the role that Refusal is about; "": none, or unknown
	MaxRoles int       // how many roles a framework may have; 0: unknown
}

func (UpdateFrameworkAnswer) isMessage() {}
