package image

import (
	"archive/tar"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	securejoin "github.com/cyphar/filepath-securejoin"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// See: https://github.com/opencontainers/image-spec/blob/main/layer.md#whiteouts
const (
	whiteoutPrefix = ".wh."
	opaqueWhiteout = ".wh..wh..opq"
)

// applyLayer unpacks a layer over the earlier ones in root, and checks its digest.
func applyLayer(layer v1.Layer, expected v1.Hash, root string) error {
	content, err := layer.Uncompressed()
	if err != nil {
		return err
	}
	defer content.Close()
	sum := sha256.New()
	summed := io.TeeReader(content, sum)
	if err := unpack(tar.NewReader(summed), root); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, summed); err != nil { // the padding
		return err
	}
	if found := fmt.Sprintf("sha256:%x", sum.Sum(nil)); found != expected.String() {
		return fmt.Errorf("it is corrupt: its digest is %s instead of %s", found, expected)
	}
	return nil
}

// unpacker writes the entries of one archive. It resolves each name, and each link on the way, as if root
// were the file system's, so nothing can be written elsewhere.
type unpacker struct {
	root    string
	written map[string]bool // with their directories; whiteouts apply only to earlier layers
}

// unpack gives all files to this user, who can always remove them. It omits devices and set-user-ID bits.
func unpack(archive *tar.Reader, root string) error {
	u := unpacker{root: root, written: map[string]bool{}}
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return err
		}
		if err := u.add(header, archive); err != nil {
			return fmt.Errorf("%s: %w", header.Name, err)
		}
	}
}

// resolve does not follow a link at the name itself.
func (u unpacker) resolve(name string) (string, error) {
	dir, base := path.Split(path.Clean("/" + name))
	parent, err := securejoin.SecureJoin(u.root, dir)
	return filepath.Join(parent, base), err
}

func (u unpacker) add(header *tar.Header, content io.Reader) error {
	target, err := u.resolve(header.Name)
	if err != nil || target == u.root {
		return err
	}
	dir, base := filepath.Dir(target), filepath.Base(target)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if base == opaqueWhiteout {
		return u.removeEarlierIn(dir)
	}
	if hidden, isWhiteout := strings.CutPrefix(base, whiteoutPrefix); isWhiteout {
		if hidden == "" || hidden == "." || hidden == ".." {
			return errors.New("the whiteout names no file")
		}
		return u.removeEarlier(filepath.Join(dir, hidden))
	}
	for one := target; one != u.root; one = filepath.Dir(one) {
		u.written[one] = true
	}
	return u.create(target, header, content)
}

func (u unpacker) create(target string, header *tar.Header, content io.Reader) error {
	mode := header.FileInfo().Mode() & (fs.ModePerm | fs.ModeSticky)
	existing, err := os.Lstat(target)
	isMerged := err == nil && existing.IsDir() && header.Typeflag == tar.TypeDir
	if !isMerged {
		if err := os.RemoveAll(target); err != nil {
			return err
		}
	}
	switch header.Typeflag {
	case tar.TypeDir:
		return errors.Join(os.MkdirAll(target, 0o700), os.Chmod(target, mode|0o700))
	case tar.TypeSymlink:
		return os.Symlink(header.Linkname, target)
	case tar.TypeLink:
		source, err := u.resolve(header.Linkname)
		if err != nil {
			return err
		}
		return os.Link(source, target)
	case tar.TypeReg, tar.TypeGNUSparse:
		file, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, content)
		return errors.Join(err, file.Chmod(mode|0o400), file.Close(), os.Chtimes(target, header.ModTime, header.ModTime))
	}
	return nil
}

func (u unpacker) removeEarlier(target string) error {
	if !u.written[target] {
		return os.RemoveAll(target)
	}
	if info, err := os.Lstat(target); err != nil || !info.IsDir() {
		return nil
	}
	return u.removeEarlierIn(target)
}

func (u unpacker) removeEarlierIn(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, u.removeEarlier(filepath.Join(dir, entry.Name())))
	}
	return err
}
