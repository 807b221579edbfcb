package taskmeta

import (
	"fmt"

	"github.com/proffer-go/proffer/offer/msg"
)

// LimitData removes the data of a status if it has more than most bytes. The message then names the setting. A task that has finished
// fails instead, so that no scheduler takes the missing data for its result.
func LimitData(s msg.TaskStatus, most int, setting string) msg.TaskStatus {
	if len(s.Data) <= most {
		return s
	}
	text := fmt.Sprintf("its status has %d bytes of data, and %d are allowed: send less, or raise %s", len(s.Data), most, setting)
	if s.Message != "" {
		text += "; " + s.Message
	}
	s.Data, s.Message = nil, text
	if s.State == msg.TaskFinished {
		s.State = msg.TaskFailed
	}
	return s
}
