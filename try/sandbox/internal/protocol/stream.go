// Package protocol holds the messages generated from try/sandbox/sandbox.proto, and reads and writes them
// as JSON lines.
package protocol

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Error implements error.
func (f *Failure) Error() string { return f.GetMessage() }

// InputErrorf returns a Failure that is attributed to the user's files or flags.
func InputErrorf(format string, arguments ...any) error {
	return &Failure{Source: Failure_INPUT, Message: fmt.Sprintf(format, arguments...)}
}

// Wrap stores message in the field of its type in envelope, which is a Request or Response, and
// returns envelope. It panics if there is no such field.
func Wrap(envelope, message proto.Message) proto.Message {
	outer, inner := envelope.ProtoReflect(), message.ProtoReflect()
	fields := outer.Descriptor().Fields()
	for i := range fields.Len() {
		if fields.Get(i).Message() == inner.Descriptor() {
			outer.Set(fields.Get(i), protoreflect.ValueOfMessage(inner))
			return envelope
		}
	}
	panic(fmt.Sprintf("%T has no field of type %T", envelope, message))
}

// Sanitize replaces invalid UTF-8 in all strings of message, except in maps. Protobuf cannot encode
// such strings, and controllers may print arbitrary bytes.
func Sanitize(message proto.Message) {
	m := message.ProtoReflect()
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		m.Set(field, sanitized(value))
		return true
	})
}

func sanitized(value protoreflect.Value) protoreflect.Value {
	switch v := value.Interface().(type) {
	case string:
		return protoreflect.ValueOfString(strings.ToValidUTF8(v, "\uFFFD"))
	case protoreflect.Message:
		Sanitize(v.Interface())
	case protoreflect.List:
		for i := range v.Len() {
			v.Set(i, sanitized(v.Get(i)))
		}
	}
	return value
}

// Writer sends responses. It is safe for concurrent use.
type Writer struct {
	mu sync.Mutex
	to io.Writer
}

// NewWriter returns a Writer that ignores write errors: EOF on the input signals a dead client.
func NewWriter(to io.Writer) *Writer { return &Writer{to: to} }

// Send sanitizes message and writes it as a Response. It must be one of Response's field types.
func (w *Writer) Send(message proto.Message) {
	Sanitize(message)
	line, err := protojson.Marshal(Wrap(&Response{}, message))
	if err != nil {
		panic(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.to.Write(append(line, '\n'))
}

// Fail sends err. An error that wraps no Failure is attributed to the server.
func (w *Writer) Fail(err error) {
	f := &Failure{Source: Failure_SERVER}
	if cause, ok := errors.AsType[*Failure](err); ok {
		f = proto.CloneOf(cause)
	}
	f.Message = err.Error()
	w.Send(f)
}

// ReadRequests parses requests in a goroutine and reports malformed lines to out. That goroutine
// calls interrupt for an InterruptRequest. At the end of the input it calls atEOF and then closes the channel.
func ReadRequests(from io.Reader, out *Writer, interrupt, atEOF func()) <-chan *Request {
	requests := make(chan *Request)
	go func() {
		defer close(requests)
		lines := bufio.NewReaderSize(from, 1<<20)
		for {
			line, err := lines.ReadBytes('\n')
			if err != nil {
				atEOF()
				return
			}
			r := &Request{}
			if err := protojson.Unmarshal(line, r); err != nil {
				out.Fail(InputErrorf("malformed request: %v", err))
			} else if r.GetInterrupt() != nil {
				interrupt()
			} else {
				requests <- r
			}
		}
	}()
	return requests
}
