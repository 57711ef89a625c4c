package kubelet

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/testing/fake"
)

// emptyScratch returns one volume, and the path of its directory.
func emptyScratch(t *testing.T, store Store) (*scratch, string) {
	s := &scratch{store: store, root: t.TempDir(), volumes: []string{"v", "unmounted"}, prepared: listing{}, noted: listing{}, large: map[string]largeFile{}}
	fake.Check(t, os.Mkdir(s.root+"/v", 0o755))
	return s, s.root + "/v"
}

func TestAnEmptyDirIsRestoredWithEachTypeOfFile(t *testing.T) {
	store := fake.NewStore()
	first, dir := emptyScratch(t, store)
	long := bytes.Repeat([]byte("0123456789"), chunkBytes)
	fake.Check(t, errors.Join(
		os.Mkdir(dir+"/a", 0o755), os.WriteFile(dir+"/a/long", long, 0o640), os.Chmod(dir+"/a", 0o750),
		os.WriteFile(dir+"/\xff \"\n", nil, 0o755), os.Symlink("/no where", dir+"/link"),
		unix.Mknod(dir+"/socket", unix.S_IFSOCK|0o600, 0), unix.Mkfifo(dir+"/pipe", 0o600),
	))
	digest, err := first.save()
	fake.Check(t, err)
	second, dir := emptyScratch(t, store)
	fake.Check(t, second.restore(digest))
	restored, err := second.list()
	fake.Check(t, err)
	if len(restored) != 6 || !maps.Equal(restored, first.noted) {
		t.Errorf("restored files: got %v, want the 6 of %v", restored, first.noted)
	}
	if got, _ := os.ReadFile(dir + "/a/long"); !bytes.Equal(got, long) {
		t.Errorf("the long file: got %d other bytes, want its %d", len(got), len(long))
	}
}

func TestOnlyAContainersFilesCountAsWritten(t *testing.T) {
	s, dir := emptyScratch(t, fake.NewStore())
	fake.Check(t, s.prepare(func() error { return os.WriteFile(dir+"/default", nil, 0o644) }))
	large := make([]byte, largeBytes)
	for _, step := range []struct {
		write     []byte
		want      []string
		isWritten bool
	}{
		{nil, nil, false},
		{large, []string{"v/file"}, true},
		{nil, nil, true},
		{append([]byte{1}, large[1:]...), []string{"v/file"}, true},
	} {
		if step.write != nil {
			fake.Check(t, os.WriteFile(filepath.Join(dir, "file"), step.write, 0o644))
			time.Sleep(2 * clockTick) // its digest is then remembered
		}
		got, err := s.changes()
		fake.Check(t, err)
		digest, err := s.save()
		fake.Check(t, err)
		if !slices.Equal(got, step.want) || (digest != "") != step.isWritten {
			t.Errorf("changes and digest: got %q and %q, want %q and a digest: %t", got, digest, step.want, step.isWritten)
		}
	}
}
