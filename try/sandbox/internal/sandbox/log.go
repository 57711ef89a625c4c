package sandbox

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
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

// save writes the log and the trace to new files in dir/logs. It returns the log's name, or "" if that
// fails.
func (l *runLog) save(dir string, trace []byte) string {
	logs, name := filepath.Join(dir, "logs"), rand.Text()
	if os.MkdirAll(logs, 0o700) != nil || os.WriteFile(filepath.Join(logs, name), l.text, 0o600) != nil || os.WriteFile(filepath.Join(logs, name+".trace"), trace, 0o600) != nil {
		return ""
	}
	return name
}
