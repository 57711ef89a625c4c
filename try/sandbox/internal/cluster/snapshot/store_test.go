package snapshot

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestConcurrentStoresWriteTheSameBlob(t *testing.T) {
	dir := t.TempDir()
	os.Mkdir(filepath.Join(dir, "objects"), 0o755)
	for i := range 500 {
		text := fmt.Appendf(nil, "%d %0100000d", i, 0)
		errs := make(chan error)
		for range 2 {
			w := &Store{dir: dir, saved: map[string]bool{}}
			go func() {
				name, err := w.put("objects", text)
				if saved, _ := w.Blob(name); err == nil && len(saved) != len(text) {
					err = fmt.Errorf("size of the blob: got %d, want %d", len(saved), len(text))
				}
				errs <- err
			}()
		}
		for range 2 {
			if err := <-errs; err != nil {
				t.Fatal(err)
			}
		}
	}
}
