package stubs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// journalName is the file or directory in its $STUB_DIR to which a dependency writes with each change, if it has one.
const journalName = "journal"

// journalWatch notices those writes. The times of files would be too coarse. See inotify(7).
type journalWatch struct {
	fd         int
	wasWritten bool
}

// watchJournal returns nil if path does not exist.
func watchJournal(path string) (*journalWatch, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("watching the dependency's journal (see sysctl fs.inotify.max_user_instances): %w", err)
	}
	if _, err := unix.InotifyAddWatch(fd, path, unix.IN_MODIFY); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("watching the dependency's journal: %w", err)
	}
	return &journalWatch{fd: fd}, nil
}

// hasWrites reports whether there was a write since forget.
func (w *journalWatch) hasWrites() bool {
	var events [4096]byte
	for size, _ := unix.Read(w.fd, events[:]); size > 0; size, _ = unix.Read(w.fd, events[:]) {
		w.wasWritten = true
	}
	return w.wasWritten
}

// forget and close accept a watch that is nil.
func (w *journalWatch) forget() {
	if w != nil && w.hasWrites() {
		w.wasWritten = false
	}
}

func (w *journalWatch) close() {
	if w != nil {
		unix.Close(w.fd)
	}
}
