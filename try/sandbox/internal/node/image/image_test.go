package image

import (
	"archive/tar"
	"bytes"
	"io"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"stopgap.dev/sandbox/internal/protocol"
)

// must panics, which fails the test, if the set-up does.
func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// layerOf takes entries such as "file=text", "link->target" and "hard=>target".
func layerOf(entries ...string) v1.Layer {
	var content bytes.Buffer
	archive := tar.NewWriter(&content)
	for _, entry := range entries {
		if link, target, ok := strings.Cut(entry, "->"); ok {
			check(archive.WriteHeader(&tar.Header{Name: link, Typeflag: tar.TypeSymlink, Linkname: target}))
		} else if link, target, ok := strings.Cut(entry, "=>"); ok {
			check(archive.WriteHeader(&tar.Header{Name: link, Typeflag: tar.TypeLink, Linkname: target}))
		} else {
			file, text, _ := strings.Cut(entry, "=")
			check(archive.WriteHeader(&tar.Header{Name: file, Mode: 0o644, Size: int64(len(text))}))
			must(io.WriteString(archive, text))
		}
	}
	check(archive.Close())
	return must(tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(content.Bytes())), nil
	}))
}

func imageOf(architecture string, layers ...v1.Layer) v1.Image {
	base := must(mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS:           "linux",
		Architecture: architecture,
		Config:       v1.Config{Entrypoint: []string{"serve"}, Cmd: []string{"--help"}, User: "app"},
	}))
	return must(mutate.AppendLayers(base, layers...))
}

func inLayout(t *testing.T, images ...v1.Image) *protocol.Image {
	dir := must(layout.Write(t.TempDir(), empty.Index))
	for _, image := range images {
		check(dir.AppendImage(image, layout.WithPlatform(*must(image.ConfigFile()).Platform())))
	}
	return &protocol.Image{Source: &protocol.Image_Layout{Layout: string(dir)}}
}

func inArchive(t *testing.T, image v1.Image) *protocol.Image {
	path := filepath.Join(t.TempDir(), "image.tar")
	check(tarball.WriteToFile(path, must(name.NewTag("db:1")), image))
	return &protocol.Image{Source: &protocol.Image_Archive{Archive: path}}
}

// inRegistry serves the image on loopback.
func inRegistry(t *testing.T, image v1.Image) (*protocol.Image, *httptest.Server) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(server.Close)
	reference := server.Listener.Addr().String() + "/db:1"
	check(remote.Write(must(name.NewTag(reference)), image))
	return &protocol.Image{Source: &protocol.Image_Pull{Pull: reference}}, server
}

func newCache(t *testing.T) Cache { return Cache{Dir: t.TempDir(), Progress: io.Discard} }

// filesIn lists the regular files as layerOf takes them.
func filesIn(root string) (all []string) {
	check(filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			all = append(all, must(filepath.Rel(root, path))+"="+string(must(os.ReadFile(path))))
		}
		return err
	}))
	return all
}

func TestEachSourceGivesTheSameFiles(t *testing.T) {
	image := imageOf("amd64",
		layerOf("kept=1", "gone=1", "opaque/old=1", "lib->usr/lib", "usr/lib/a=1"),
		layerOf(".wh.gone", "opaque/new=2", "opaque/.wh..wh..opq", "lib/a=2", "hard=>kept"))
	pulled, _ := inRegistry(t, image)
	packed := filepath.Join(t.TempDir(), "layout.tar.gz")
	check(exec.Command("tar", "-C", inLayout(t, image).GetLayout(), "-czf", packed, ".").Run())
	for kind, source := range map[string]*protocol.Image{
		"pull": pulled, "layout": inLayout(t, imageOf("arm64"), image), "archive": inArchive(t, image),
		"archived layout": {Source: &protocol.Image_Archive{Archive: packed}},
	} {
		fetched := must(newCache(t).Fetch(source))
		want := []string{"hard=1", "kept=1", "opaque/new=2", "usr/lib/a=2"}
		if got := filesIn(fetched.Root); !slices.Equal(got, want) {
			t.Errorf("files from the %s: got %q, want %q", kind, got, want)
		}
		if got, want := fetched.User, "app"; got != want {
			t.Errorf("user from the %s: got %q, want %q", kind, got, want)
		}
		command := slices.Concat(fetched.Entrypoint, fetched.Arguments)
		if want := []string{"serve", "--help"}; !slices.Equal(command, want) {
			t.Errorf("command from the %s: got %q, want %q", kind, command, want)
		}
	}
}

func TestADigestSelectsTheImageAndNeedsNoNetworkOnceCached(t *testing.T) {
	first := imageOf("amd64", layerOf("version=1"))
	source, server := inRegistry(t, first)
	check(remote.Write(must(name.NewTag(source.GetPull())), imageOf("amd64", layerOf("version=2"))))
	source.Digest = new(must(first.Digest()).String())
	cache := newCache(t)
	for range 2 {
		fetched := must(cache.Fetch(source))
		if got, want := fetched.Digest, source.GetDigest(); got != want {
			t.Errorf("digest: got %s, want %s", got, want)
		}
		if got, want := filesIn(fetched.Root), []string{"version=1"}; !slices.Equal(got, want) {
			t.Errorf("files: got %q, want %q", got, want)
		}
		server.Close()
	}
}

func TestAPinnedListOfPlatformsNeedsNoNetworkOnceCached(t *testing.T) {
	image := imageOf("amd64", layerOf("version=1"))
	source, server := inRegistry(t, image)
	list := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &platform}})
	check(remote.WriteIndex(must(name.NewTag(source.GetPull())), list))
	source.Digest = new(must(list.Digest()).String())
	inReference := &protocol.Image{Source: &protocol.Image_Pull{Pull: source.GetPull() + "@" + source.GetDigest()}}
	cache := newCache(t)
	for _, pinned := range []*protocol.Image{source, source, inReference} {
		if got, want := must(cache.Fetch(pinned)).Digest, must(image.Digest()).String(); got != want {
			t.Errorf("digest: got %s, want %s", got, want)
		}
		server.Close()
	}
}

func TestTheDigestOfADirectoryFollowsItsContent(t *testing.T) {
	digestOf := func(text string) string {
		dir := t.TempDir()
		check(os.WriteFile(filepath.Join(dir, "file"), []byte(text), 0o644))
		return must(newCache(t).Fetch(&protocol.Image{Source: &protocol.Image_Directory{Directory: dir}})).Digest
	}
	if first, same, other := digestOf("a"), digestOf("a"), digestOf("b"); first != same || first == other {
		t.Errorf("digests of a, a and b: got %s, %s and %s, want only the first two equal", first, same, other)
	}
}

func TestABadImageIsAnErrorAndIsNotCached(t *testing.T) {
	layer := layerOf("file=true")
	damaged := func(content io.Reader) *protocol.Image {
		source := inLayout(t, imageOf("amd64", layer))
		blob := filepath.Join(source.GetLayout(), "blobs/sha256", must(layer.Digest()).Hex)
		check(os.WriteFile(blob, must(io.ReadAll(content)), 0o644))
		return source
	}
	missing, _ := inRegistry(t, imageOf("amd64"))
	for want, source := range map[string]*protocol.Image{
		"cannot pull":                  {Source: &protocol.Image_Pull{Pull: missing.GetPull() + "0"}},
		"is not a directory":           {Source: &protocol.Image_Directory{Directory: "/dev/null"}},
		"no such file":                 {Source: &protocol.Image_Archive{Archive: "none.tar"}},
		"it is for linux/arm64":        inArchive(t, imageOf("arm64", layer)),
		"only for [linux/arm64]":       inLayout(t, imageOf("arm64")),
		"has 2 images":                 inLayout(t, imageOf("amd64"), imageOf("amd64", layer)),
		"layer 1 of 1: it is corrupt":  damaged(must(layerOf("file=fake").Compressed())),
		"layer 1 of 1: unexpected EOF": damaged(io.LimitReader(must(layer.Compressed()), 20)),
		"the whiteout names no file":   inLayout(t, imageOf("amd64", layerOf(".wh..."))),
	} {
		cache := newCache(t)
		if _, err := cache.Fetch(source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Fetch: got the error %v, want one that contains %q", err, want)
		}
		if left := must(os.ReadDir(cache.Dir)); len(left) > 0 {
			t.Errorf("cache after the error %q: got %v, want it empty", want, left)
		}
	}
}

func TestALayerCannotWriteOutsideItsDirectory(t *testing.T) {
	outside := t.TempDir()
	victim := filepath.Join(outside, "victim")
	up := strings.Repeat("../", 20)
	for _, entries := range [][]string{
		{victim + "=bad"},
		{up + victim + "=bad"},
		{"link->" + outside, "link/victim=bad"},
		{"link->" + up + outside, "link/new=bad"},
		{"link->" + victim, "link=bad"},
		{"link->" + outside, "link/.wh.victim"},
		{"link->" + outside, "link/.wh..wh..opq"},
		{"hard=>" + up + victim},
		{"link->" + outside, "hard=>link/victim"},
	} {
		check(os.WriteFile(victim, []byte("good"), 0o644))
		fetched, err := newCache(t).Fetch(inLayout(t, imageOf("amd64", layerOf(entries...))))
		if got, want := filesIn(outside), []string{"victim=good"}; !slices.Equal(got, want) {
			t.Errorf("files of the host after the layer %q: got %q, want %q", entries, got, want)
		}
		if err == nil && slices.Contains(filesIn(fetched.Root), "hard=good") {
			t.Errorf("files of the layer %q: got %q, want no link to the host's file", entries, filesIn(fetched.Root))
		}
	}
}

func TestAReferenceMatchesItsTagOrElseItsRepository(t *testing.T) {
	images := []*protocol.FetchedImage{
		{Name: "db:1"}, {Name: "db"}, {Name: "db:2"}, {Name: "db@sha256:1"}, {Name: "example.com:5000/a/cache:1"},
	}
	for reference, want := range map[string]string{
		"db:1":                       "db:1",
		"docker.io/library/db:2":     "db:2",
		"db:3":                       "db",
		"db@sha256:0":                "db",
		"other/db:1":                 "",
		"db-exporter":                "",
		"db:2@sha256:0":              "db:2",
		"db:2@sha256:1":              "db@sha256:1",
		"example.com:5000/a/cache:2": "example.com:5000/a/cache:1",
		"example.com:5000/a/cache":   "example.com:5000/a/cache:1",
	} {
		if got := Match(images, reference).GetName(); got != want {
			t.Errorf("image for %s: got %q, want %q", reference, got, want)
		}
	}
}
