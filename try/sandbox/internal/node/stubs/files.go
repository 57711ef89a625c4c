package stubs

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"
)

const directoryVariable = "STUB_DIR"

// The kinds of stub, which are also the names of their directories.
const (
	appKind        = "app"
	execKind       = "exec"
	podKind        = "pod"
	dependencyKind = "dependency" // its directory is not saved, because it has a dump
)

var allKinds = []string{appKind, execKind, podKind, dependencyKind}

// Home returns the HOME of all programs but the controller, given the sandbox's private directory.
func Home(private string) string { return filepath.Join(private, "commands-home") }

// Root returns the directory that contains each $STUB_DIR, given the sandbox's private directory.
func Root(private string) string { return filepath.Join(private, "stubs") }

// PodEnvironment returns the variables to add for the Pod stub and the clients.
func PodEnvironment(private string) []string { return directoriesIn(private).environment(podKind) }

// directories gives each kind of stub a directory and a kubeconfig.
type directories struct {
	root  string
	home  string
	saved []string // the kinds whose directories are state
}

// files holds directories, regular files and symbolic links by their path below directories.root.
type files map[string]file

type file struct {
	Mode fs.FileMode
	Data []byte `json:",omitempty"`
}

func directoriesIn(private string) *directories {
	return &directories{root: Root(private), home: Home(private)}
}

func newDirectories(c Config, areSaved bool) (*directories, error) {
	d := directoriesIn(c.Dir)
	if err := os.RemoveAll(d.root); err != nil { // that of an earlier campaign
		return nil, err
	}
	if areSaved {
		d.saved = []string{appKind, execKind, podKind}
	}
	for _, kind := range allKinds {
		dir := filepath.Join(d.root, kind)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(dir+".kubeconfig", c.Kubeconfig, 0o600); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// environment returns the variables to add for a kind of stub.
func (d *directories) environment(kind string) []string {
	dir := filepath.Join(d.root, kind)
	return []string{directoryVariable + "=" + dir, "KUBECONFIG=" + dir + ".kubeconfig"}
}

// read returns the files. No stub runs meanwhile, except in real time.
func (d *directories) read() (files, error) {
	found := files{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isKindDirectory := filepath.Dir(path) == d.root
		if isKindDirectory {
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		one := file{Mode: info.Mode()}
		switch {
		case one.Mode.IsDir():
		case one.Mode.IsRegular():
			one.Data, err = os.ReadFile(path)
		case one.Mode.Type() == fs.ModeSymlink:
			var target string
			target, err = os.Readlink(path)
			one.Data = []byte(target)
		default:
			return nil
		}
		found[strings.TrimPrefix(path, d.root+"/")] = one
		return err
	}
	for _, kind := range d.saved {
		err := filepath.WalkDir(filepath.Join(d.root, kind), visit)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return found, nil
}

// write replaces the files, and empties the directories that are not saved. No stub may be running.
func (d *directories) write(all files) error {
	err := errors.Join(os.RemoveAll(d.home), os.Mkdir(d.home, 0o700))
	for _, kind := range allKinds {
		dir := filepath.Join(d.root, kind)
		err = errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o755))
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		err = errors.Join(err, all[name].create(filepath.Join(d.root, name)))
	}
	return err
}

func (f file) create(path string) error {
	switch f.Mode.Type() {
	case fs.ModeDir:
		return os.Mkdir(path, f.Mode.Perm())
	case fs.ModeSymlink:
		return os.Symlink(string(f.Data), path)
	}
	return os.WriteFile(path, f.Data, f.Mode.Perm())
}

func (all files) equal(other files) bool {
	return maps.EqualFunc(all, other, func(a, b file) bool { return a.Mode == b.Mode && bytes.Equal(a.Data, b.Data) })
}

// firstDifference returns a path whose type or data differs. A missing file equals an empty one.
func (all files) firstDifference(other files) (path string, differs bool) {
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(all)), slices.Sorted(maps.Keys(other))) {
		a, b := all[path], other[path]
		if a.Mode.Type() != b.Mode.Type() || !bytes.Equal(a.Data, b.Data) {
			return path, true
		}
	}
	return "", false
}

// has reports whether one kind of stub has any file.
func (all files) has(kind string) bool {
	for path := range all {
		if strings.HasPrefix(path, kind+"/") {
			return true
		}
	}
	return false
}

// view returns the value that the oracles compare, by path. It omits directories that are not empty.
func (all files) view() map[string]any {
	view := map[string]any{}
	for path, one := range all {
		view[path] = viewOf(one.Data)
	}
	for path := range all {
		delete(view, filepath.Dir(path))
	}
	return view
}

// viewOf returns JSON as it is, text as a line or a list of lines, and other data as a digest.
func viewOf(data []byte) any {
	isBinary := !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0
	if isBinary {
		return fmt.Sprintf("binary sha256:%x", sha256.Sum256(data))
	}
	if json.Valid(data) {
		return json.RawMessage(data)
	}
	text := strings.TrimSuffix(string(data), "\n")
	if strings.Contains(text, "\n") {
		return strings.Split(text, "\n")
	}
	return text
}
