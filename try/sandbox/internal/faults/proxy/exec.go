package proxy

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/gorilla/websocket"
	"github.com/moby/spdystream/spdy"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"stopgap.dev/sandbox/internal/cluster/apiserver"
	"stopgap.dev/sandbox/internal/host/lockstep"
)

// The kubelet's streaming library serves each stream with goroutines and real timers, so the proxy
// speaks the protocol itself. See: k8s.io/apimachinery/pkg/util/remotecommand.
const execV4, execV5 = "v4.channel.k8s.io", "v5.channel.k8s.io"

// channelNames are the names of the streams in SPDY. Their indexes are the channels of a WebSocket.
var channelNames = []string{"stdin", "stdout", "stderr", "error"}

const (
	stdinChannel = iota
	stdoutChannel
	stderrChannel
	errorChannel
)

// wantsChannel reports whether the client of an exec reads a channel.
func (q *request) wantsChannel(channel int) bool {
	return channel == errorChannel || q.isSet(channelNames[channel])
}

// Result is the outcome of a command in a Pod.
type Result struct {
	Stdout, Stderr []byte
	ExitCode       int
}

// execStreams is the connection of one command.
type execStreams struct {
	stdin    []byte
	isClosed bool // by the client

	receive func() error // reads one message
	send    func(channel int, data []byte)
	end     func()
}

// exec serves pods/exec in place of the kubelet. It counts as a write, so write faults apply. The
// command gets the input that the client has sent until nothing else is left to do.
func (s *Session) exec(q *request) *response {
	if !q.isSet("stdin") && !q.isSet("stdout") && !q.isSet("stderr") {
		return textResponse(http.StatusBadRequest, "you must specify at least 1 of stdin, stdout, stderr")
	}
	a := s.newWrite(q, "exec", func() bool { return true })
	if denial := s.authorize(q); denial != nil {
		a.Code = int32(denial.Code)
		a.Message = apiserver.ErrorMessage(denial.Body)
		s.host.Record(a.WriteRecord)
		return denial
	}
	// A request is lost before the upgrade, unless client-go would then silently repeat it over SPDY.
	a.Step = s.host.Step()
	if s.interceptor.LosesRequest(a) && !slices.Contains(websocket.Subprotocols(q.Request), execV5) {
		if failure := s.admit(a); failure != nil {
			return errorResponse(failure)
		}
	}
	streams, refusal := openExecStreams(q)
	if streams == nil {
		return refusal
	}
	s.World.Go(q.Conn.Owner, func() {
		for streams.receive() == nil {
		}
		streams.isClosed = true
	})
	rank := lockstep.Execution
	if q.isSet("stdin") {
		rank = lockstep.Last
	}
	s.World.Wait(rank, lockstep.Always)
	result, status := s.execute(q, a, streams.stdin)
	s.trace(q, int(status.Code), slices.Concat(streams.stdin, result.Stdout, result.Stderr, jsonOf(status)))
	s.World.Wait(lockstep.Reply, lockstep.Always)
	if q.isSet("tty") {
		result.Stdout = slices.Concat(result.Stdout, result.Stderr)
		result.Stderr = nil
	}
	outputs := [][]byte{stdoutChannel: result.Stdout, stderrChannel: result.Stderr, errorChannel: jsonOf(status)}
	for channel, data := range outputs {
		if len(data) > 0 && q.wantsChannel(channel) {
			streams.send(channel, data)
		}
	}
	streams.end()
	// Closing first could reset the connection, and discard the output.
	s.World.Wait(lockstep.Last, func() bool { return streams.isClosed || q.wantsSocket() })
	return nil
}

func (s *Session) execute(q *request, a *Write, stdin []byte) (Result, *metav1.Status) {
	if failure := s.admit(a); failure != nil {
		return Result{}, failure
	}
	query := q.URL.Query()
	result := s.stubs.Exec(q.info.Namespace+"/"+q.info.Name, query.Get("container"), query["command"], stdin)
	a.Code = http.StatusOK
	if failure := s.complete(a); failure != nil {
		return Result{}, failure
	}
	if result.ExitCode == 0 {
		return result, &metav1.Status{Status: metav1.StatusSuccess}
	}
	return result, &metav1.Status{
		Status: metav1.StatusFailure, Reason: "NonZeroExitCode", Message: fmt.Sprint("command terminated with non-zero exit code: exit status ", result.ExitCode),
		Details: &metav1.StatusDetails{Causes: []metav1.StatusCause{{Type: "ExitCode", Message: fmt.Sprint(result.ExitCode)}}},
	}
}

// openExecStreams upgrades the connection. If that is impossible, it returns nil and any response.
func openExecStreams(q *request) (*execStreams, *response) {
	offered := strings.Join(slices.Concat(q.Header.Values("Sec-Websocket-Protocol"), q.Header.Values("X-Stream-Protocol-Version")), ",")
	switch {
	case !strings.Contains(offered, execV4) && !strings.Contains(offered, execV5):
		return nil, textResponse(http.StatusBadRequest, "the sandbox supports only the protocols "+execV4+" and "+execV5)
	case q.wantsSocket():
		return openSocketStreams(q), nil
	}
	return openSPDYStreams(q), nil
}

func openSocketStreams(q *request) *execStreams {
	socket, err := q.openSocket(execV5, execV4)
	if err != nil {
		return nil
	}
	e := &execStreams{end: func() { closeSocket(socket) }}
	e.send = func(channel int, data []byte) {
		socket.WriteMessage(websocket.BinaryMessage, append([]byte{byte(channel)}, data...))
	}
	e.receive = func() error {
		_, message, err := socket.ReadMessage()
		if len(message) > 0 && message[0] == stdinChannel {
			e.stdin = append(e.stdin, message[1:]...)
		}
		return err
	}
	for _, channel := range []int{stdoutChannel, stderrChannel, errorChannel} { // the kubelet announces that it is ready
		if q.wantsChannel(channel) {
			e.send(channel, nil)
			break
		}
	}
	return e
}

func openSPDYStreams(q *request) *execStreams {
	io.WriteString(q.Stream, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: "+execV4+"\r\n\r\n")
	out := bufio.NewWriter(q.Stream)
	framer, err := spdy.NewFramer(out, q.Reader)
	if err != nil {
		return nil
	}
	write := func(frame spdy.Frame) {
		framer.WriteFrame(frame)
		out.Flush()
	}
	e := &execStreams{}
	ids := map[string]spdy.StreamId{} // by channel name
	e.send = func(channel int, data []byte) {
		for part := range slices.Chunk(data, 1<<20) {
			write(&spdy.DataFrame{StreamId: ids[channelNames[channel]], Data: part})
		}
	}
	e.end = func() {
		for _, name := range channelNames {
			if ids[name] != 0 {
				write(&spdy.DataFrame{StreamId: ids[name], Flags: spdy.DataFlagFin})
			}
		}
	}
	e.receive = func() error {
		frame, err := framer.ReadFrame()
		switch f := frame.(type) {
		case *spdy.SynStreamFrame:
			ids[f.Headers.Get("streamType")] = f.StreamId
			write(&spdy.SynReplyFrame{StreamId: f.StreamId, Headers: http.Header{}})
		case *spdy.DataFrame:
			if f.StreamId == ids["stdin"] {
				e.stdin = append(e.stdin, f.Data...)
			}
		case *spdy.PingFrame:
			write(f)
		case *spdy.GoAwayFrame:
			return io.EOF
		}
		return err
	}
	return e
}

// log serves pods/log in place of the kubelet.
func (s *Session) log(q *request) *response {
	if denial := s.authorize(q); denial != nil {
		return denial
	}
	text, found := s.stubs.PodLog(q.info.Namespace, q.info.Name, q.URL.Query().Get("container"), q.isSet("previous"))
	if !found {
		return textResponse(http.StatusNotFound, "pods \""+q.info.Name+"\" not found")
	}
	return textResponse(http.StatusOK, string(text))
}
