package controllers

import (
	"crypto/sha256"
	"fmt"
	"strings"
)

// ResolveImage returns the fields image and imageID of a container's status, as containerd reports them: "db" becomes
// "docker.io/library/db:latest". An image that is pulled by its digest has no tag, so its own ID stands for it. Digests
// that the reference lacks are made up, and differ for different references.
func ResolveImage(reference string) (image, id string) {
	repository, digest, hasDigest := strings.Cut(reference, "@")
	tag := ":latest"
	if colon := strings.LastIndex(repository, ":"); colon > strings.LastIndex(repository, "/") {
		repository, tag = repository[:colon], repository[colon:]
	}
	repository = withRegistry(repository)
	if hasDigest {
		return digestOf(digest), repository + "@" + digest
	}
	return repository + tag, repository + "@" + digestOf(repository+tag)
}

// withRegistry follows ParseNormalizedNamed of github.com/distribution/reference.
func withRegistry(repository string) string {
	const hub = "docker.io"
	registry, path, hasSlash := strings.Cut(repository, "/")
	if !hasSlash || !strings.ContainsAny(registry, ".:") && registry != "localhost" {
		registry, path = hub, repository
	}
	if registry != hub && registry != "index."+hub {
		return repository
	}
	if !strings.Contains(path, "/") {
		path = "library/" + path
	}
	return hub + "/" + path
}

func digestOf(text string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text))) }
