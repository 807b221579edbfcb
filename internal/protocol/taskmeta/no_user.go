package taskmeta

import (
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// HasUser reports whether a framework works for a user. That of a worker pool usually does not.
func HasUser(f msg.FrameworkInfo) bool { return f.Principal != "" || f.User != "" }

var withoutUser = strings.NewReplacer(
	"Its user is due", "It is due",
	"its user or its team", "its scheduler or its role",
	"its user", "its scheduler",
	" (--time plus --grace)", "",
)

// ReasonWithoutUser rewords a reason to wait, for a framework that has no user and so no command line.
func ReasonWithoutUser(reason string) string { return withoutUser.Replace(reason) }
