package image

import (
	"strings"

	"github.com/google/go-containerregistry/pkg/name"

	"stopgap.dev/sandbox/internal/protocol"
)

// Match returns the image that a container's reference stands for, or nil. That is the one with the same
// digest, else with the same tag, else the one whose name has neither, else the first of the same repository.
func Match(images []*protocol.FetchedImage, reference string) (best *protocol.FetchedImage) {
	wanted, bestFit := split(reference), otherRepository
	for _, one := range images {
		if own := split(one.Name).fitFor(wanted); own > bestFit {
			best, bestFit = one, own
		}
	}
	return best
}

type fit int

const (
	otherRepository fit = iota
	otherVersion
	anyVersion
	sameTag
	sameDigest
	sameName
)

// nameParts are those of REPOSITORY[:TAG][@DIGEST]. The repository includes its registry.
type nameParts struct{ repository, tag, digest string }

func (p nameParts) fitFor(wanted nameParts) fit {
	switch {
	case p.repository != wanted.repository:
		return otherRepository
	case p == wanted:
		return sameName
	case p.digest != "" && p.digest == wanted.digest:
		return sameDigest
	case p.tag != "" && p.tag == wanted.tag:
		return sameTag
	case p.tag == "" && p.digest == "":
		return anyVersion
	}
	return otherVersion
}

func split(reference string) (p nameParts) {
	p.repository, p.digest, _ = strings.Cut(reference, "@")
	if colon := strings.LastIndex(p.repository, ":"); colon > strings.LastIndex(p.repository, "/") {
		p.repository, p.tag = p.repository[:colon], p.repository[colon+1:]
	}
	if parsed, err := name.NewRepository(p.repository); err == nil {
		p.repository = parsed.Name()
	}
	return p
}
