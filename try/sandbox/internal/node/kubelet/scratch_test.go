package kubelet

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/testing/fake"
)

// emptyScratch returns one volume, and the path of its directory.
func emptyScratch(t *testing.T) (*scratch, string) {
	s := &scratch{root: t.TempDir(), volumes: []string{"v", "unmounted"}, prepared: listing{}, noted: listing{}, large: map[string]largeFile{}}
	fake.Check(t, os.Mkdir(s.root+"/v", 0o755))
	return s, s.root + "/v"
}

func TestEachTypeOfFileChangesTheDigestOfAnEmptyDir(t *testing.T) {
	s, dir := emptyScratch(t)
	seen := map[string]bool{"": true}
	for i, change := range []func() error{
		func() error { return os.Mkdir(dir+"/a", 0o755) },
		func() error { return os.Chmod(dir+"/a", 0o750) },
		func() error { return os.WriteFile(dir+"/\xff \"\n", nil, 0o644) },
		func() error { return os.WriteFile(dir+"/\xff \"\n", []byte("text"), 0o644) },
		func() error { return os.Symlink("/no where", dir+"/link") },
		func() error { return unix.Mknod(dir+"/socket", unix.S_IFSOCK|0o600, 0) },
		func() error { return unix.Mkfifo(dir+"/pipe", 0o600) },
	} {
		fake.Check(t, change())
		digest, err := s.digest()
		fake.Check(t, err)
		if again, _ := s.digest(); seen[digest] || again != digest {
			t.Errorf("digests after change %d: got %q and %q, want a new one twice", i, digest, again)
		}
		seen[digest] = true
	}
}

func TestOnlyAContainersFilesCountAsWritten(t *testing.T) {
	s, dir := emptyScratch(t)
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
		digest, err := s.digest()
		fake.Check(t, err)
		if !slices.Equal(got, step.want) || (digest != "") != step.isWritten {
			t.Errorf("changes and digest: got %q and %q, want %q and a digest: %t", got, digest, step.want, step.isWritten)
		}
	}
}
