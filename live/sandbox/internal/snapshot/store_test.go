package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestTwoSandboxesMayKeepOneTextAtOnce(t *testing.T) {
	folder := t.TempDir()
	os.Mkdir(filepath.Join(folder, "objects"), 0o755)
	for i := range 500 {
		text := fmt.Appendf(nil, "%d %0100000d", i, 0)
		errs := make(chan error)
		for range 2 {
			w := &worlds{folder: folder, kept: map[string]bool{}}
			go func() {
				name, err := w.keep("objects", text)
				if kept, _ := w.text(name); err == nil && len(kept) != len(text) {
					err = fmt.Errorf("it kept %d of %d bytes", len(kept), len(text))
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
