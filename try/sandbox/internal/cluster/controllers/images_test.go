package controllers

import (
	"regexp"
	"testing"
)

func TestAnImageIsResolvedAsByContainerd(t *testing.T) {
	const digest = "sha256:[0-9a-f]{64}"
	ids := map[string]bool{}
	for reference, want := range map[string]string{
		"db":                      "docker.io/library/db:latest docker.io/library/db@" + digest,
		"db:1":                    "docker.io/library/db:1 docker.io/library/db@" + digest,
		"index.docker.io/db:2":    "docker.io/library/db:2 docker.io/library/db@" + digest,
		"team/db:1":               "docker.io/team/db:1 docker.io/team/db@" + digest,
		"localhost/db":            "localhost/db:latest localhost/db@" + digest,
		"mirror:5000/db":          "mirror:5000/db:latest mirror:5000/db@" + digest,
		"a.example/db:1@sha256:1": digest + " a.example/db@sha256:1",
	} {
		image, id := ResolveImage(reference)
		if !regexp.MustCompile("^"+want+"$").MatchString(image+" "+id) || ids[id] {
			t.Errorf("ResolveImage(%q): got %q and %q, want %q with an ID of its own", reference, image, id, want)
		}
		ids[id] = true
	}
}

func TestOnlyAContainerThatWasCreatedHasAResolvedImage(t *testing.T) {
	s := newStore(t, podMounting("volumes: [{name: v, configMap: {name: later}}]"))
	s.settle()
	s.expect("Pod/", "status: {containerStatuses: [{image: 'main:1', imageID: ''}]}")
	s.apply("{apiVersion: v1, kind: ConfigMap, metadata: {name: later, namespace: default}}")
	s.settle()
	_, id := ResolveImage("main:1")
	s.expect("Pod/", "status: {containerStatuses: [{image: 'docker.io/library/main:1', imageID: '"+id+"', restartCount: 0}]}")
}
