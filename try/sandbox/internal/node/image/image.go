// Package image turns the user's images into directories that can be mounted. It runs outside the sandbox,
// because it may need the network. Unpacked images are cached by their digest.
//
// See: https://github.com/opencontainers/image-spec
package image

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/protocol"
)

// platform is the only one that the tracer supports.
var platform = v1.Platform{OS: "linux", Architecture: "amd64"}

// The entries of an image's directory in the cache.
const (
	rootEntry   = "root"
	configEntry = "config"
)

// Cache is a directory of unpacked images. Several processes may use it at once.
type Cache struct {
	Dir      string
	Progress io.Writer // receives a line before each slow step
}

// Fetch returns an image that is ready to run. A pull with a digest needs no network if that is cached.
// Errors state what is wrong with the source, and leave nothing in the cache.
func (c Cache) Fetch(source *protocol.Image) (fetched *protocol.FetchedImage, err error) {
	if source.GetDirectory() != "" {
		fetched, err = fromDirectory(source.GetDirectory())
	} else {
		fetched, err = c.fetchLayers(source)
	}
	if err != nil {
		return nil, err
	}
	fetched.Name = source.GetName()
	if len(source.Entrypoint) > 0 { // as in a Pod, it also discards the default arguments
		fetched.Entrypoint, fetched.Arguments = source.Entrypoint, nil
	}
	return fetched, nil
}

func (c Cache) fetchLayers(source *protocol.Image) (*protocol.FetchedImage, error) {
	pin := pinOf(source)
	if pin == "" {
		return c.fetchAnew(source)
	}
	// A pin is usually the digest of a list of platforms. It becomes a link to that of the image.
	digest := pin
	if target, err := os.Readlink(c.pathOf(pin)); err == nil {
		digest = strings.Replace(target, "-", ":", 1)
	}
	if cached, err := c.load(digest); err == nil {
		return cached, nil
	}
	fetched, err := c.fetchAnew(source)
	if err == nil && fetched.Digest != pin {
		if err := os.Symlink(filepath.Base(c.pathOf(fetched.Digest)), c.pathOf(pin)); err != nil && !os.IsExist(err) {
			return nil, fmt.Errorf("writing to the cache of images: %w", err)
		}
	}
	return fetched, err
}

// pinOf returns the digest that a pull asks for, in its key `digest` or its reference, or "".
func pinOf(source *protocol.Image) string {
	if source.GetPull() != "" && source.GetDigest() != "" {
		return source.GetDigest()
	}
	if reference, err := name.NewDigest(source.GetPull()); err == nil {
		return reference.DigestStr()
	}
	return ""
}

func (c Cache) fetchAnew(source *protocol.Image) (*protocol.FetchedImage, error) {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("creating the cache of images: %w", err)
	}
	scratch, err := os.MkdirTemp(c.Dir, "partial")
	if err != nil {
		return nil, fmt.Errorf("writing to the cache of images: %w", err)
	}
	defer os.RemoveAll(scratch)
	image, err := open(source, scratch)
	if err != nil {
		return nil, err
	}
	digest, err := image.Digest()
	if err != nil {
		return nil, fmt.Errorf("reading the manifest: %w", err)
	}
	if cached, err := c.load(digest.String()); err == nil {
		return cached, nil
	}
	fmt.Fprintf(c.Progress, "stopgap: unpacking the image %s\n", source.GetName())
	unpacked := filepath.Join(scratch, "unpacked")
	if err := store(image, unpacked); err != nil {
		return nil, err
	}
	renameErr := os.Rename(unpacked, c.pathOf(digest.String())) // another process may have been faster
	fetched, err := c.load(digest.String())
	if err != nil {
		return nil, fmt.Errorf("writing to the cache of images: %w", errors.Join(renameErr, err))
	}
	return fetched, nil
}

func (c Cache) pathOf(digest string) string {
	return filepath.Join(c.Dir, strings.ReplaceAll(digest, ":", "-"))
}

func (c Cache) load(digest string) (*protocol.FetchedImage, error) {
	text, err := os.ReadFile(filepath.Join(c.pathOf(digest), configEntry))
	if err != nil {
		return nil, err
	}
	fetched := &protocol.FetchedImage{}
	if err := proto.Unmarshal(text, fetched); err != nil {
		return nil, err
	}
	fetched.Digest = digest
	fetched.Root, err = filepath.Abs(filepath.Join(c.pathOf(digest), rootEntry))
	return fetched, err
}

// store writes an entry of the cache to dir.
func store(image v1.Image, dir string) error {
	file, err := image.ConfigFile()
	if err != nil {
		return fmt.Errorf("reading the configuration: %w", err)
	}
	if file.OS != platform.OS || file.Architecture != platform.Architecture {
		return fmt.Errorf("it is for %s/%s, and only %s can run", file.OS, file.Architecture, platform)
	}
	layers, err := image.Layers()
	if err != nil {
		return fmt.Errorf("listing the layers: %w", err)
	}
	if len(layers) != len(file.RootFS.DiffIDs) {
		return fmt.Errorf("it has %d layers, but its configuration lists %d", len(layers), len(file.RootFS.DiffIDs))
	}
	root := filepath.Join(dir, rootEntry)
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	for i, layer := range layers {
		if err := applyLayer(layer, file.RootFS.DiffIDs[i], root); err != nil {
			return fmt.Errorf("layer %d of %d: %w", i+1, len(layers), err)
		}
	}
	c := file.Config
	text, err := proto.Marshal(&protocol.FetchedImage{
		Entrypoint: c.Entrypoint, Arguments: c.Cmd, Environment: c.Env, User: c.User, WorkingDirectory: c.WorkingDir,
		StopSignal: c.StopSignal,
	})
	if err != nil {
		return fmt.Errorf("encoding the configuration: %w", err)
	}
	return os.WriteFile(filepath.Join(dir, configEntry), text, 0o600)
}

// open may write to the directory scratch, which must outlast the image.
func open(source *protocol.Image, scratch string) (v1.Image, error) {
	switch {
	case source.GetLayout() != "":
		return fromLayout(source.GetLayout())
	case source.GetArchive() != "":
		image, err := fromArchive(source.GetArchive(), scratch)
		if err != nil {
			return nil, fmt.Errorf("reading %s as an archive of `docker save`: %w", source.GetArchive(), err)
		}
		return image, nil
	}
	reference, err := name.ParseReference(source.GetPull())
	if err != nil {
		return nil, err
	}
	if source.GetDigest() != "" {
		reference = reference.Context().Digest(source.GetDigest())
	}
	image, err := remote.Image(reference, remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithPlatform(platform))
	if err != nil {
		return nil, fmt.Errorf("cannot pull %s: %w", reference.Name(), err)
	}
	return image, nil
}

func fromLayout(dir string) (v1.Image, error) {
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		return nil, fmt.Errorf("reading the layout: %w", err)
	}
	images, others, err := imagesIn(index)
	switch {
	case err != nil:
		return nil, fmt.Errorf("reading the layout: %w", err)
	case len(images) == 0:
		return nil, fmt.Errorf("the layout has no image for %s, only for %v", platform, others)
	case len(images) > 1:
		return nil, fmt.Errorf("the layout has %d images for %s; expected one", len(images), platform)
	}
	return images[0], nil
}

// imagesIn returns the images that may be for the platform, and the platforms of the others.
func imagesIn(index v1.ImageIndex) (images []v1.Image, others []string, err error) {
	manifest, err := index.IndexManifest()
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range manifest.Manifests {
		switch {
		case entry.Platform != nil && !entry.Platform.Satisfies(platform):
			others = append(others, entry.Platform.String())
		case entry.MediaType.IsIndex():
			inner, err := index.ImageIndex(entry.Digest)
			if err != nil {
				return nil, nil, err
			}
			more, moreOthers, err := imagesIn(inner)
			if err != nil {
				return nil, nil, err
			}
			images, others = append(images, more...), append(others, moreOthers...)
		case entry.MediaType.IsImage():
			image, err := index.Image(entry.Digest)
			if err != nil {
				return nil, nil, err
			}
			images = append(images, image)
		}
	}
	return images, others, nil
}

// fromArchive reads Docker's format, or else a layout in a tar file. Either may be compressed with gzip.
func fromArchive(path, scratch string) (v1.Image, error) {
	opener := func() (io.ReadCloser, error) { return openArchive(path) }
	if _, err := tarball.LoadManifest(opener); err == nil {
		return tarball.Image(opener, nil)
	}
	archive, err := opener()
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	dir := filepath.Join(scratch, "layout")
	if err := errors.Join(os.Mkdir(dir, 0o700), unpack(tar.NewReader(archive), dir)); err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(dir, "index.json")); err != nil {
		return nil, errors.New("it has neither manifest.json nor index.json")
	}
	return fromLayout(dir)
}

func openArchive(path string) (io.ReadCloser, error) {
	const gzipMagic = "\x1f\x8b"
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewReader(file)
	var content io.Reader = buffered
	if start, _ := buffered.Peek(len(gzipMagic)); string(start) == gzipMagic {
		if content, err = gzip.NewReader(buffered); err != nil {
			file.Close()
			return nil, err
		}
	}
	return struct {
		io.Reader
		io.Closer
	}{content, file}, nil
}

// fromDirectory uses the files in place. The digest covers their names, modes and contents.
func fromDirectory(dir string) (*protocol.FetchedImage, error) {
	root, err := filepath.Abs(dir)
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(root); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", dir)
	}
	sum := sha256.New()
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if err := checkOwner(path); err != nil {
			return err
		}
		return describe(sum, path, strings.TrimPrefix(path, root))
	})
	return &protocol.FetchedImage{Root: root, Digest: fmt.Sprintf("sha256:%x", sum.Sum(nil))}, err
}

// checkOwner requires the only IDs that the sandbox's user namespace maps. The overlay could neither copy
// another file nor write to it.
func checkOwner(path string) error {
	var info unix.Stat_t
	if err := unix.Lstat(path, &info); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if user, group := os.Geteuid(), os.Getegid(); int(info.Uid) != user || int(info.Gid) != group {
		return fmt.Errorf("%s belongs to %d:%d; the image's files must belong to your user and your group, %d:%d",
			path, info.Uid, info.Gid, user, group)
	}
	return nil
}

func describe(to io.Writer, path, name string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	target, _ := os.Readlink(path)
	fmt.Fprintf(to, "%q %v %q\n", name, info.Mode(), target)
	if !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	fmt.Fprintln(to, info.Size())
	_, err = io.Copy(to, file)
	return err
}
