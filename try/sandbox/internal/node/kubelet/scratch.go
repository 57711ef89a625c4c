package kubelet

import (
	"crypto/sha256"
	"encoding/hex"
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

// scratchDir holds a directory for each Pod of the controller, with its scratch volumes.
const scratchDir = "scratch"

// A file of at least largeBytes is not read again while its size and its times stay. That needs a last change
// that is older than clockTick, because the kernel gives changes within one tick the same time.
const (
	largeBytes = 1 << 20
	clockTick  = 50 * time.Millisecond
)

// scratch follows the volumes that outlast a Pod's containers, but not the Pod.
type scratch struct {
	id      string   // names its directory in scratchDir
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
	Content string // a link's target, or the digest of a regular file
}

type largeFile struct {
	inode   uint64
	size    int64
	changed unix.Timespec
	content string
}

// list reads the files. In real time, those may vanish meanwhile.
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
	if now.content, err = digestOfFile(path); err == nil && isSettled && info.Size >= largeBytes {
		s.large[path] = now
	}
	return now.content, err
}

func digestOfFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return hex.EncodeToString(sum.Sum(nil)), err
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

// changes returns the paths that have changed since the last call of changes or digest, sorted.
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

// digest returns the value of protocol.OwnPod.files.
func (s *scratch) digest() (_ string, err error) {
	if s.noted, err = s.list(); err != nil || maps.Equal(s.noted, s.prepared) {
		return "", err
	}
	sum := sha256.New()
	for _, path := range slices.Sorted(maps.Keys(s.noted)) {
		fmt.Fprintf(sum, "%q %o %q\n", path, s.noted[path].Mode, s.noted[path].Content)
	}
	return hex.EncodeToString(sum.Sum(nil)[:16]), nil
}

// newScratch returns the volumes of a new Pod.
func newScratch(p *pod) *scratch {
	s := &scratch{id: p.id, root: filepath.Join(p.kubelet.Dir, scratchDir, p.id), prepared: listing{}, noted: listing{}, large: map[string]largeFile{}}
	for _, v := range p.spec.Spec.Volumes {
		if isScratch(v.VolumeSource) {
			s.volumes = append(s.volumes, fileNameOf(v.Name))
		}
	}
	return s
}
