package chart

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"stopgap.dev/sandbox/internal/protocol"
)

// chartFor returns the options of a chart with a kubeVersion.
func chartFor(t *testing.T, kubeVersion, template string) Options {
	t.Helper()
	o := chartWith(t, template)
	text := "{apiVersion: v2, name: a, version: 1.0.0, kubeVersion: '" + kubeVersion + "'}"
	if err := os.WriteFile(filepath.Join(o.Path, "Chart.yaml"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return o
}

// serverOf returns a directory with a kube-apiserver that only prints a version.
func serverOf(t *testing.T, version string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kube-apiserver"), []byte("#!/bin/sh\necho Kubernetes "+version), 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestARefusedVersionGetsAnAlternative(t *testing.T) {
	const needs137 = `{{ if semverCompare "<1.37" .Capabilities.KubeVersion.Version }}{{ fail "too old" }}{{ end }}`
	for _, c := range []struct{ chosen, kubeVersion, template, alternative, message string }{
		{"1.34", ">=1.35.0-0 <1.38.0-0", "", "1.37", "which excludes 1.34.3; set `kubernetes: '1.37'`"},
		{"1.34", ">=1.35.0", "", "1.38", "is >=1.35.0, which"},
		{"1.34", "<1.33.0", "", "1.32", "excludes 1.34.3"},
		{"1.24", ">=1.30.0", "", "1.34", "excludes 1.24.3"},
		{"1.38", "<1.38.0", "", "1.34", "excludes 1.38.0"},
		{"1.34", "1.35.x", "", "", "set KUBEBUILDER_ASSETS"},
		{"1.34", "1.37.x", `{{ fail "a value is missing" }}`, "1.37", "excludes 1.34.3"},
		{"1.34", "", needs137, "1.38", "too old; set `kubernetes: '1.38'`"},
		{"1.24", ">=1.30.0 <1.38.0", needs137, "1.37", "excludes 1.24.3"},
	} {
		o := chartFor(t, c.kubeVersion, c.template)
		o.Kubernetes = c.chosen
		_, err := Render(o)
		refusal, ok := errors.AsType[*VersionError](err)
		if !ok || refusal.Alternative != c.alternative || !strings.Contains(err.Error(), c.message) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnotherFailureDoesNotBlameTheVersion(t *testing.T) {
	_, err := Render(chartFor(t, ">=1.30.0", `{{ fail "a value is missing" }}`))
	if _, isRefusal := errors.AsType[*VersionError](err); isRefusal || err == nil || !strings.Contains(err.Error(), "a value is missing") {
		t.Errorf("got %v, want the template's error", err)
	}
}

func TestAChartSeesTheVersionOfTheServerThatRuns(t *testing.T) {
	for printed, want := range map[string]string{"": "v1.34.3", "v1.35.4": "v1.35.4", "v0.0.0-master": "v" + newest} {
		o := chartFor(t, ">=1.34.1", listOf(".Capabilities.KubeVersion.Version"))
		if printed != "" {
			o.Assets = serverOf(t, printed)
		}
		if got := rendered(t, o)[0]; got != want {
			t.Errorf("a server of %q: got %s, want %s", printed, got, want)
		}
	}
	o := chartFor(t, ">=1.34.0", "")
	for assets, want := range map[string]string{
		serverOf(t, "v1.28.1"): "excludes 1.28.1; change KUBEBUILDER_ASSETS, or unset it and set `kubernetes: '1.34'`",
		t.TempDir():            "contains no executable kube-apiserver",
	} {
		o.Assets = assets
		if _, err := Render(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestTheOfferedVersionsAreThePinnedOnes(t *testing.T) {
	const root = "../../../../../"
	pinnedIn := func(pattern string, paths ...string) (versions []string) {
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
				versions = append(versions, match[1])
			}
		}
		slices.Reverse(versions)
		return versions
	}
	modules, _ := filepath.Glob(root + "third_party/kubernetes/*/go.mod")
	want := slices.Concat(pinnedIn(`'(1\.\d+\.\d+)-`, root+"tools/install"), pinnedIn(`k8s.io/kubernetes v(\S+)`, modules...))
	if !slices.Equal(offered, want) {
		t.Errorf("got %v, want %v", offered, want)
	}

	key := new(protocol.Campaign).ProtoReflect().Descriptor().Fields().ByName("kubernetes")
	choices := proto.GetExtension(key.Options(), protocol.E_Setting).(*protocol.Setting).GetChoices()
	var settings []string
	for _, version := range offered {
		settings = append(settings, settingOf(version))
	}
	if slices.Sort(settings); !slices.Equal(settings, choices) {
		t.Errorf("the key `kubernetes` has the choices %v, want %v", choices, settings)
	}
}
