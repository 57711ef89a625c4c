package process

import (
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// FindExecutable is like exec.LookPath, but also fails with ENOEXEC if the file is neither a script
// nor an ELF file for this program's architecture.
func FindExecutable(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	own, ownKnown := formatOf("/proc/self/exe")
	if format, known := formatOf(path); known && ownKnown && format != own && !strings.HasPrefix(format, "#!") {
		return "", &fs.PathError{Op: "exec", Path: path, Err: syscall.ENOEXEC}
	}
	return path, nil
}

// formatOf returns the bytes at which an ELF file has its magic number and its e_machine field.
func formatOf(path string) (format string, known bool) {
	file, err := os.Open(path)
	if err != nil {
		return "", false
	}
	defer file.Close()
	var header [20]byte
	file.Read(header[:])
	return string(header[:4]) + string(header[18:]), true
}
