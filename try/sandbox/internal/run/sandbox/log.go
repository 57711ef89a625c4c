package sandbox

import (
	"crypto/rand"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/cluster/upstream"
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
	l.text = append(l.text, line...)
	l.text = append(l.text, '\n')
	l.lines++
}

// saveLog writes the files of Ended.log after a run has ended. It returns their name, or "" if that fails.
func (r *run) saveLog() string {
	bySuffix := map[string][]byte{"": r.log.text, ".trace": r.session.Trace}
	if isExtended := r.request.ExtendedSeconds > 0; r.isReference() && !isExtended {
		r.session.StoreEvents()
		bySuffix[".events"] = storedEvents(r.sandbox.upstream)
	}
	dir, name := filepath.Join(r.sandbox.dir, "logs"), rand.Text()
	if os.MkdirAll(dir, 0o700) != nil {
		return ""
	}
	for suffix, text := range bySuffix {
		if os.WriteFile(filepath.Join(dir, name+suffix), text, 0o600) != nil {
			return ""
		}
	}
	return name
}

// storedEvents returns the cluster's Events, one on each line, or nothing if they cannot be read.
func storedEvents(client *upstream.Client) (lines []byte) {
	_, body, err := client.Admin(http.MethodGet, "/api/v1/events", "", nil)
	var list unstructured.UnstructuredList
	if err != nil || list.UnmarshalJSON(body) != nil {
		return nil
	}
	for _, event := range list.Items {
		line, _ := event.MarshalJSON() // it ends with a newline
		lines = append(lines, line...)
	}
	return lines
}

// withLog adds the log of a run that has ended to an error about the user's input.
func (r *run) withLog(err error) error {
	if failure, ok := errors.AsType[*protocol.Failure](err); ok {
		return &protocol.Failure{Source: failure.Source, Message: err.Error(), Log: r.saveLog(), Snapshot: r.name}
	}
	return err
}
