package main

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/cluster"
)

// misfortunes are what an unkind cluster does, each once and to the first that it fits. That it happened belongs to the world, so
// that a process which is started afterwards meets the next one, or none.
var misfortunes = map[string]func(s *surroundings, o *cluster.Options, now func() bool){
	"pod-fails": func(s *surroundings, o *cluster.Options, now func() bool) {
		o.PodEnd = func(pod *unstructured.Unstructured) (string, int, string) {
			if now() {
				return "", 1, ""
			}
			return s.podEnd(pod)
		}
	},
	"pod-lost": func(_ *surroundings, o *cluster.Options, now func() bool) {
		o.PodLost = func(*unstructured.Unstructured) bool { return now() }
	},
	"job-lost": func(_ *surroundings, o *cluster.Options, now func() bool) {
		o.JobLost = func(*unstructured.Unstructured) bool { return now() }
	},
}

// checkUnkind refuses what is no misfortune.
func checkUnkind(unkind []string) error {
	for _, what := range unkind {
		if misfortunes[what] == nil {
			return inputError("--unkind %s: it has to be one of busy, %s", what, strings.Join(slices.Sorted(maps.Keys(misfortunes)), ", "))
		}
	}
	return nil
}

// with returns the options of a cluster in which these misfortunes are over, and the others are still to come.
func (s *surroundings) with(happened []string) cluster.Options {
	options := s.options
	for _, what := range s.unkind {
		if slices.Contains(happened, what) {
			continue
		}
		misfortunes[what](s, &options, func() bool {
			isNow := s.happens == ""
			if isNow {
				s.happens = what
			}
			return isNow
		})
	}
	return options
}
