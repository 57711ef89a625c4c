package kubelet

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// chunkBytes is the unit in which files are stored, so that the versions of a log or a database share most blobs.
const chunkBytes = 16 << 10

// A file of at least largeBytes is not read again while its size and its times stay. That needs a last change
// that is older than clockTick, because the kernel gives changes within one tick the same time.
const (
	largeBytes = 1 << 20
	clockTick  = 50 * time.Millisecond
)

// scratch saves and restores the volumes that outlast a Pod's containers, but not the Pod.
type scratch struct {
	store   Store
	root    string   // contains the volumes
	volumes []string // the names of their directories, which need not exist

	prepared listing // the mount points and the default files, which no container has written
	noted    listing // as of the last call of changes
	large    map[string]largeFile
}

// listing holds the entries of the volumes by their paths below scratch.root.
type listing map[string]scratchEntry

// scratchEntry is a file of any type. Even a socket counts, because it keeps a new process from binding its path.
type scratchEntry struct {
	Path    string
	Mode    fs.FileMode
	Content string // a link's target, or the digest of the lines that name a regular file's chunks
}

// entryFormat is that of a saved scratchEntry. Unlike JSON, it keeps a name that is not UTF-8.
const entryFormat = "%q %o %q\n"

type largeFile struct {
	inode   uint64
	size    int64
	changed unix.Timespec
	content string
}

// list also stores the contents of the files. In real time, those may vanish meanwhile.
func (s *scratch) list() (listing, error) {
	found := listing{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err == nil && filepath.Dir(path) != s.root {
			err = s.add(found, path, entry)
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil
		}
		return err
	}
	for _, name := range s.volumes {
		if err := filepath.WalkDir(filepath.Join(s.root, name), visit); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func (s *scratch) add(to listing, path string, entry fs.DirEntry) error {
	info, err := entry.Info()
	if err != nil {
		return err
	}
	one := scratchEntry{Path: strings.TrimPrefix(path, s.root+"/"), Mode: info.Mode()}
	switch one.Mode.Type() {
	case 0:
		one.Content, err = s.contentOf(path)
	case fs.ModeSymlink:
		one.Content, err = os.Readlink(path)
	}
	if err == nil {
		to[one.Path] = one
	}
	return err
}

func (s *scratch) contentOf(path string) (digest string, err error) {
	var info unix.Stat_t
	if err := unix.Lstat(path, &info); err != nil {
		return "", err
	}
	now := largeFile{inode: info.Ino, size: info.Size, changed: info.Ctim, content: s.large[path].content}
	if now == s.large[path] {
		return now.content, nil
	}
	isSettled := time.Since(time.Unix(info.Ctim.Unix())) > clockTick
	if now.content, err = s.saveChunks(path); err == nil && isSettled && info.Size >= largeBytes {
		s.large[path] = now
	}
	return now.content, err
}

func (s *scratch) saveChunks(path string) (digest string, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	var lines []byte
	for chunk := range slices.Chunk(data, chunkBytes) {
		if digest, err = s.store.SaveBlob(chunk); err != nil {
			return "", err
		}
		lines = append(lines, digest+"\n"...)
	}
	return s.store.SaveBlob(lines)
}

// prepare calls create, which sets up a container. The files that it adds do not count as written.
func (s *scratch) prepare(create func() error) error {
	before, err := s.list()
	if err != nil {
		return err
	}
	if err := create(); err != nil {
		return err
	}
	after, err := s.list()
	for path, one := range after {
		if before[path] != one {
			s.prepared[path], s.noted[path] = one, one
		}
	}
	return err
}

// changes returns the paths that have changed since the last call of changes, save or restore, sorted.
func (s *scratch) changes() (paths []string, err error) {
	before := s.noted
	if s.noted, err = s.list(); err != nil {
		return nil, err
	}
	for _, all := range []listing{before, s.noted} {
		for path := range all {
			if before[path] != s.noted[path] {
				paths = append(paths, path)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// save returns the value of protocol.OwnPod.files.
func (s *scratch) save() (digest string, err error) {
	if s.noted, err = s.list(); err != nil || maps.Equal(s.noted, s.prepared) {
		return "", err
	}
	var lines []byte
	for _, path := range slices.Sorted(maps.Keys(s.noted)) {
		lines = fmt.Appendf(lines, entryFormat, path, s.noted[path].Mode, s.noted[path].Content)
	}
	return s.store.SaveBlob(lines)
}

// restore fills the empty volumes from a result of save.
func (s *scratch) restore(digest string) error {
	if digest == "" {
		return nil
	}
	text, err := s.store.Blob(digest)
	if err != nil {
		return err
	}
	var entries []scratchEntry
	for line := range strings.Lines(string(text)) {
		var one scratchEntry
		if _, err := fmt.Sscanf(line, entryFormat, &one.Path, &one.Mode, &one.Content); err != nil {
			return err
		}
		entries = append(entries, one)
		path := filepath.Join(s.root, one.Path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), s.create(path, one)); err != nil {
			return err
		}
		s.noted[one.Path] = one
	}
	for _, one := range slices.Backward(entries) { // a directory may be read-only
		if one.Mode.Type() != fs.ModeSymlink {
			err = errors.Join(err, os.Chmod(filepath.Join(s.root, one.Path), one.Mode))
		}
	}
	return err
}

func (s *scratch) create(path string, one scratchEntry) error {
	switch one.Mode.Type() {
	case fs.ModeDir:
		return os.Mkdir(path, 0o700)
	case fs.ModeSymlink:
		return os.Symlink(one.Content, path)
	case fs.ModeSocket:
		return unix.Mknod(path, unix.S_IFSOCK, 0)
	case fs.ModeNamedPipe:
		return unix.Mkfifo(path, 0)
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(s.writeChunks(file, one.Content), file.Close())
}

func (s *scratch) writeChunks(to io.Writer, digest string) error {
	lines, err := s.store.Blob(digest)
	if err != nil {
		return err
	}
	for name := range strings.FieldsSeq(string(lines)) {
		chunk, err := s.store.Blob(name)
		if err != nil {
			return err
		}
		if _, err := to.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// newScratch returns the scratch volumes of a Pod, whose directory must exist.
func newScratch(p *pod) *scratch {
	s := &scratch{
		store: p.kubelet.Store, root: filepath.Join(p.dir, volumesDir),
		prepared: listing{}, noted: listing{}, large: map[string]largeFile{},
	}
	for _, v := range p.spec.Spec.Volumes {
		if isScratch(v.VolumeSource) {
			s.volumes = append(s.volumes, fileNameOf(v.Name))
		}
	}
	return s
}
