package image

import (
	"strings"

	"github.com/google/go-containerregistry/pkg/name"

	"stopgap.dev/sandbox/internal/protocol"
)

// Match returns the image that a container's reference stands for, or nil. That is the one with the same
// tag or digest, else the one whose name has neither, else the first of the same repository.
func Match(images []*protocol.FetchedImage, reference string) *protocol.FetchedImage {
	repository, version := split(reference)
	var best *protocol.FetchedImage
	for _, one := range images {
		switch ownRepository, ownVersion := split(one.Name); {
		case ownRepository != repository:
		case ownVersion == version:
			return one
		case ownVersion == "" || best == nil:
			best = one
		}
	}
	return best
}

// split returns the repository with its registry, and the rest: ":TAG", "@DIGEST", both or nothing.
func split(reference string) (repository, version string) {
	repository, _, _ = strings.Cut(reference, "@")
	if colon := strings.LastIndex(repository, ":"); colon > strings.LastIndex(repository, "/") {
		repository = repository[:colon]
	}
	version = reference[len(repository):]
	if parsed, err := name.NewRepository(repository); err == nil {
		repository = parsed.Name()
	}
	return repository, version
}
