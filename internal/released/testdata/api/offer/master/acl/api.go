package acl

import master "github.com/proffer-go/proffer/offer/master"

const AccessSandbox master.Action = "ACCESS_SANDBOX"

var ErrInvalid error

func Parse(file []byte) (*Rules, error) { panic(0) }

type Rules struct{ _ [0]func() }

func (*Rules) Authorize(q master.Request) error { panic(0) }
