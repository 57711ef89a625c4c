package sandbox

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

const logBytesMax = 16 << 20

// runLog collects the output of all the controller's processes in a run. It is safe for concurrent
// use.
type runLog struct {
	mu    sync.Mutex
	text  []byte
	lines uint32
}

func (l *runLog) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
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
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lines
}

// save writes a new file in dir/logs and returns its name, or "" if that fails. A log does not
// affect the verdict.
func (l *runLog) save(dir string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	logs, name := filepath.Join(dir, "logs"), rand.Text()
	if os.MkdirAll(logs, 0o700) != nil || os.WriteFile(filepath.Join(logs, name), l.text, 0o600) != nil {
		return ""
	}
	return name
}
