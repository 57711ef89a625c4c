package sandbox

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
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"stopgap.dev/sandbox/internal/isolate"
	"stopgap.dev/sandbox/internal/protocol"
)

const directoryVariable = "STUB_DIR"

// commandsHome is in the private directory, and is the HOME of all programs but the controller.
const commandsHome = "commands-home"

// The kinds of stub, which are also the names of their directories.
const (
	appKind        = "app"
	execKind       = "exec"
	podKind        = "pod"
	dependencyKind = "dependency" // its directory is not saved, because it has a dump
)

var stubKinds = []string{appKind, execKind, podKind, dependencyKind}

// stubFiles manages the stubs' directories and kubeconfigs.
type stubFiles struct {
	root      string
	home      string           // their HOME
	temporary *isolate.TempDir // nil if they use the host's
	saved     []string         // the kinds whose directories are state
	last      files            // as of the last saveExternal or loadExternal
}

// files holds directories, regular files and symbolic links by their path below stubFiles.root.
type files map[string]file

type file struct {
	Mode fs.FileMode
	Data []byte `json:",omitempty"`
}

// externalState is the content of Snapshot.stub_files.
type externalState struct {
	Dump  string // the digest of the dependency's dump, if any
	Files files
}

// openStubs gives each kind of stub a directory and an administrator's kubeconfig.
func (s *sandbox) openStubs(c *protocol.Campaign) (err error) {
	s.stubs = &stubFiles{root: filepath.Join(s.private, "stubs"), home: filepath.Join(s.private, commandsHome)}
	if s.stubs.temporary, err = isolate.NewTempDir(filepath.Join(s.private, "commands-tmp"), s.isolated, nil, nil); err != nil {
		return err
	}
	if c.GetAppStub()+c.GetExecStub()+c.GetPodStub() != "" {
		s.stubs.saved = []string{appKind, execKind, podKind}
	}
	for _, kind := range stubKinds {
		dir := filepath.Join(s.stubs.root, kind)
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(dir+".kubeconfig", s.kubeconfigFor("default"), 0o600)); err != nil {
			return err
		}
	}
	return nil
}

// environment returns the variables to add for a kind of stub.
func (f *stubFiles) environment(kind string) []string {
	dir := filepath.Join(f.root, kind)
	all := []string{directoryVariable + "=" + dir, "KUBECONFIG=" + dir + ".kubeconfig"}
	if f.temporary != nil {
		all = append(all, "TMPDIR="+f.temporary.Path())
	}
	return all
}

// read returns the files. No stub runs meanwhile, except in real time.
func (f *stubFiles) read() (files, error) {
	found := files{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || filepath.Dir(path) == f.root {
			return err
		}
		about, err := entry.Info()
		if err != nil {
			return err
		}
		one := file{Mode: about.Mode()}
		switch one.Mode.Type() {
		case fs.ModeDir:
		case 0:
			one.Data, err = os.ReadFile(path)
		case fs.ModeSymlink:
			var target string
			target, err = os.Readlink(path)
			one.Data = []byte(target)
		default:
			return nil
		}
		found[path[len(f.root)+1:]] = one
		return err
	}
	for _, kind := range f.saved {
		if err := filepath.WalkDir(filepath.Join(f.root, kind), visit); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return found, nil
}

// haveChanged reports whether the files may differ from those of the last saveExternal.
func (f *stubFiles) haveChanged() bool {
	found, err := f.read()
	return err != nil || !reflect.DeepEqual(found, f.last)
}

// write replaces the files, and empties the directories that are not saved. No stub may be running.
func (f *stubFiles) write(all files) (err error) {
	err = errors.Join(os.RemoveAll(f.home), os.Mkdir(f.home, 0o700), f.temporary.Reset())
	for _, kind := range stubKinds {
		dir := filepath.Join(f.root, kind)
		err = errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o755))
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch one, path := all[name], filepath.Join(f.root, name); one.Mode.Type() {
		case fs.ModeDir:
			err = errors.Join(err, os.Mkdir(path, one.Mode.Perm()))
		case fs.ModeSymlink:
			err = errors.Join(err, os.Symlink(string(one.Data), path))
		default:
			err = errors.Join(err, os.WriteFile(path, one.Data, one.Mode.Perm()))
		}
	}
	return err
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

// view returns the value that the oracles compare, by path.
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
	if !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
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

// saveExternal stores the dependency's dump and the stubs' files, and sets their digests in state.
// Unless needsDump, the previous dump is still valid.
func (s *sandbox) saveExternal(state *protocol.Snapshot, needsDump bool) (err error) {
	if needsDump {
		if s.dump, err = s.dependency.save(); err != nil {
			return protocol.InputErrorf("dependency-dump failed: %v", err)
		}
	}
	dump := s.dump
	found, err := s.stubs.read()
	if err != nil {
		return protocol.InputErrorf("cannot save the files in $%s: %v", directoryVariable, err)
	}
	if s.stubs.last = found; len(found) == 0 && s.app == nil {
		state.External, state.StubFiles = dump, ""
		return nil
	}
	view := found.view()
	if dump != "" {
		text, err := s.snapshots.Blob(dump)
		if err != nil {
			return err
		}
		view[dependencyKind] = viewOf(text)
	}
	if state.External, err = s.saveJSON(view); err != nil {
		return err
	}
	state.StubFiles, err = s.saveJSON(externalState{dump, found})
	return err
}

func (s *sandbox) saveJSON(value any) (digest string, err error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return "", err
	}
	return s.snapshots.SaveBlob(text.Bytes())
}

// loadExternal restores the result of saveExternal, and starts the dependency and the application
// stub in a new World.
func (s *sandbox) loadExternal(state *protocol.Snapshot) error {
	saved := externalState{Dump: state.External}
	if state.StubFiles != "" {
		text, err := s.snapshots.Blob(state.StubFiles)
		if err == nil {
			err = json.Unmarshal(text, &saved)
		}
		if err != nil {
			return err
		}
	}
	s.stubs.last, s.dump, s.serverPorts = nil, saved.Dump, nil
	if err := s.stubs.write(saved.Files); err != nil {
		return err
	}
	if err := s.dependency.load(saved.Dump); err != nil || s.app == nil {
		return err
	}
	if err := s.startApplication(); err != nil {
		return err
	}
	found, err := s.stubs.read()
	s.stubs.last = found
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(saved.Files))) {
		if a, b := found[path], saved.Files[path]; err == nil && state.StubFiles != "" && (a.Mode.Type() != b.Mode.Type() || !bytes.Equal(a.Data, b.Data)) {
			return protocol.InputErrorf("app-stub changed %s when it was started again; it must continue from the files in $%s, and keep logs elsewhere", path, directoryVariable)
		}
	}
	return err
}
