package nsq

import "log"

type replayLogger struct{}

func (replayLogger) Infof(format string, values ...any)  { log.Printf(format, values...) }
func (replayLogger) Warnf(format string, values ...any)  { log.Printf(format, values...) }
func (replayLogger) Errorf(format string, values ...any) { log.Printf(format, values...) }

var l replayLogger
