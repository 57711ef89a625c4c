package proxy

import (
	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/observe/gostack"
	"stopgap.dev/sandbox/internal/protocol"
)

// stackOf returns the value of WriteRecord.stack for a request that awaits its response.
func (s *Session) stackOf(x *lockstep.Exchange) (stack []*protocol.Frame) {
	if _, isKnown := s.senders[x.Conn]; !isKnown {
		s.senders[x.Conn] = s.programs.Open(s.World.StoppedPIDs())
	}
	q := gostack.Request{Method: x.Method, Path: x.URL.Path, ContentLength: x.ContentLength}
	for _, frame := range gostack.StackOf(q, s.senders[x.Conn]) {
		stack = append(stack, &protocol.Frame{Function: frame.Function, File: frame.File, Line: uint32(frame.Line)})
	}
	return stack
}
