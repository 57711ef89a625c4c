package manifest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// manifestsUnder returns the YAML and JSON files under a directory, in lexical order. It follows links, and enters
// each directory once.
func manifestsUnder(root string) (files []string, err error) {
	var entered []os.FileInfo
	var visit func(path string) error
	visit = func(path string) error {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		if !info.IsDir() {
			if slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path))) {
				files = append(files, path)
			}
			return nil
		}
		if slices.ContainsFunc(entered, func(other os.FileInfo) bool { return os.SameFile(info, other) }) {
			return nil
		}
		entered = append(entered, info)
		entries, err := os.ReadDir(path)
		for _, entry := range entries {
			isEditorsLock := strings.HasPrefix(entry.Name(), ".#") // a link that leads nowhere
			if err == nil && !isEditorsLock {
				err = visit(filepath.Join(path, entry.Name()))
			}
		}
		return err
	}
	err = visit(root)
	return files, err
}
