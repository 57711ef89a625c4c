package sandbox

import (
	"crypto/rand"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
)

const logBytesMax = 16 << 20

// runLog collects the output of all the controller's processes in a run.
type runLog struct {
	text  []byte
	lines uint32
}

func (l *runLog) add(line string) {
	if len(l.text) >= logBytesMax {
		return
	}
	l.append(strings.ToValidUTF8(line, "\uFFFD"))
	if len(l.text) >= logBytesMax {
		l.append("stopgap: the log exceeds 16 MiB; the rest of this run's output is omitted")
	}
}

func (l *runLog) append(line string) {
	l.text, l.lines = append(append(l.text, line...), '\n'), l.lines+1
}

// count returns the number of lines so far.
func (l *runLog) count() uint32 {
	return l.lines
}

// saveLog writes the files of Ended.log after a run has ended. It returns their name, or "" if that fails.
func (r *run) saveLog() string {
	files := map[string][]byte{"": r.log.text, ".trace": r.session.Trace}
	if r.request.Snapshot == r.sandbox.start && r.injects(protocol.Fault_NONE) && r.fault.GetSeconds() == 0 {
		files[".events"] = r.events()
	}
	logs, name := filepath.Join(r.sandbox.dir, "logs"), rand.Text()
	for suffix, text := range files {
		if os.MkdirAll(logs, 0o700) != nil || os.WriteFile(filepath.Join(logs, name+suffix), text, 0o600) != nil {
			return ""
		}
	}
	return name
}

// events returns the Events of the run, one on each line.
func (r *run) events() (lines []byte) {
	r.session.StoreEvents()
	var list unstructured.UnstructuredList
	if _, body, err := r.sandbox.upstream.Admin(http.MethodGet, "/api/v1/events", "", nil); err == nil && list.UnmarshalJSON(body) == nil {
		for _, event := range list.Items {
			line, _ := event.MarshalJSON() // it ends with a newline
			lines = append(lines, line...)
		}
	}
	return lines
}

// withLog adds the log of a run that has ended to an error about the user's input.
func (r *run) withLog(err error) error {
	if failure, ok := err.(*protocol.Failure); ok {
		return &protocol.Failure{Source: failure.Source, Message: failure.Message, Log: r.saveLog(), Snapshot: r.name}
	}
	return err
}
