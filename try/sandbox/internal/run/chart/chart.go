// Package chart renders a Helm chart with Helm's engine, as `helm install` would in a new cluster.
// The same inputs give the same bytes on every machine.
//
// Helm adds kinds to client-go's global scheme, and Render replaces the global sources of random
// numbers. So the sandbox must not import this package.
package chart

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/chart/common"
	commonutil "helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"helm.sh/helm/v4/pkg/strvals"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/decode"
	"stopgap.dev/sandbox/internal/run/manifest"
)

// Options are the inputs of Render.
type Options struct {
	Path               string // of a directory or an archive
	Release, Namespace string
	Values, Set        []string  // as Helm's flags
	Kubernetes         string    // the key `kubernetes`, such as "1.34"
	Assets             string    // if set, the kube-apiserver in this directory replaces that version
	CRDs               []string  // files and directories that are installed before the chart
	Now                time.Time // the time of the install
	HasRealClock       bool      // the time of the runs is unknown, so certificates are always valid
	Warnings           io.Writer // receives lines
}

// Render returns the chart's CRDs, its objects and its hooks, without tests. The error is a
// *VersionError if the chart does not accept the server's version.
func Render(o Options) ([]byte, error) {
	version, err := serverVersion(o)
	if err != nil {
		return nil, err
	}
	bundle, err := renderFor(version, o)
	if err != nil {
		return nil, explain(err, version, o)
	}
	return bundle, nil
}

// renderFor is Render for a server of a version such as "1.34.3".
func renderFor(version string, o Options) ([]byte, error) {
	if err := chartutil.ValidateReleaseName(o.Release); err != nil {
		return nil, fmt.Errorf("the release %q: %w", o.Release, err)
	}
	values, err := valuesOf(o)
	if err != nil {
		return nil, err
	}
	chart, err := load(o)
	if err != nil {
		return nil, err
	}
	if wanted := chart.Metadata.KubeVersion; wanted != "" && !chartutil.IsCompatibleRange(wanted, version) {
		return nil, fmt.Errorf("%w is %s, which excludes %s", errExcluded, wanted, version)
	}
	if err := chartutil.ProcessDependencies(chart, values); err != nil {
		return nil, err
	}
	warnOfAbsent(chart, o.Warnings)
	crds := chart.CRDObjects() // of the enabled subcharts, which come in the order of a map
	slices.SortFunc(crds, func(a, b helm.CRD) int { return strings.Compare(a.Filename, b.Filename) })
	installed, err := installedCRDs(crds, o)
	if err != nil {
		return nil, err
	}
	capabilities, err := capabilitiesFor(version, installed)
	if err != nil {
		return nil, err
	}
	install := common.ReleaseOptions{Name: o.Release, Namespace: o.Namespace, Revision: 1, IsInstall: true}
	top, err := commonutil.ToRenderValues(chart, values, install, capabilities)
	if err != nil {
		return nil, err
	}
	renderer := engine.Engine{CustomTemplateFuncs: repeatableFunctions(o)}
	renderer.CustomTemplateFuncs["lookup"] = newCluster(capabilities.APIVersions, installed, o.Now).lookup
	files, err := renderer.RenderWithContext(context.Background(), chart, top)
	if err != nil {
		return nil, err
	}
	return bundleOf(crds, files)
}

func valuesOf(o Options) (map[string]any, error) {
	all := map[string]any{}
	for _, path := range o.Values {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		values, err := loader.LoadValues(decode.AsUTF8(bytes.NewReader(text)))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = loader.MergeMaps(all, values)
	}
	for _, pair := range o.Set {
		if err := strvals.ParseInto(pair, all); err != nil {
			return nil, fmt.Errorf("set: %w", err)
		}
	}
	return all, nil
}

// absentAnnotation marks the empty stand-in of a subchart, and has its name before any alias.
const absentAnnotation = "stopgap.dev/absent"

// load adds the local subcharts that charts/ lacks, and an empty one for each remote one. Helm would ask for
// `helm dependency build`, which needs the network.
func load(o Options) (*helm.Chart, error) {
	chart, err := loader.Load(o.Path)
	if err != nil {
		return nil, err
	}
	if chart.Metadata.Type == "library" {
		return nil, errors.New("a library chart cannot be installed")
	}
	for _, wanted := range chart.Metadata.Dependencies {
		path, isLocal := strings.CutPrefix(wanted.Repository, "file://")
		isWanted := func(c *helm.Chart) bool {
			return c.Name() == wanted.Name && c.Metadata.Annotations[absentAnnotation] == ""
		}
		switch {
		case slices.ContainsFunc(chart.Dependencies(), isWanted):
		case isLocal:
			if !filepath.IsAbs(path) {
				path = filepath.Join(o.Path, path)
			}
			subchart, err := loader.Load(path)
			if err != nil {
				return nil, fmt.Errorf("the subchart %s: %w", wanted.Name, err)
			}
			chart.AddDependency(subchart)
		default:
			wanted.Version = "0.0.0"
			chart.AddDependency(&helm.Chart{Metadata: &helm.Metadata{
				Name: wanted.Name, Version: wanted.Version, Annotations: map[string]string{absentAnnotation: wanted.Name},
			}})
		}
	}
	return chart, nil
}

// warnOfAbsent names the subcharts that the values enable, but that load has not found.
func warnOfAbsent(chart *helm.Chart, warnings io.Writer) {
	names := map[string]bool{}
	for _, enabled := range chart.Dependencies() {
		if name := enabled.Metadata.Annotations[absentAnnotation]; name != "" {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		fmt.Fprintf(warnings, "skipped the subchart %s; `helm dependency build` downloads it\n", name)
	}
}

// installedCRDs returns the CRDs that exist when Helm renders a chart: its own, and then those of Options.CRDs.
func installedCRDs(own []helm.CRD, o Options) ([]*unstructured.Unstructured, error) {
	installed, err := manifest.ReadInput(&protocol.OpenRequest{Campaign: &protocol.Campaign{Crds: o.CRDs}})
	if err != nil {
		return nil, err
	}
	var crds []*unstructured.Unstructured
	for _, file := range own {
		values, problem := decode.Values(decode.Stream(bytes.NewReader(file.File.Data)))
		if problem != nil {
			return nil, errors.New(problem.In(file.Filename))
		}
		for _, value := range values {
			if crd := new(unstructured.Unstructured); crd.UnmarshalJSON(value) == nil { // the sandbox reports any other value
				crds = append(crds, crd)
			}
		}
	}
	return append(crds, installed.CRDObjects()...), nil
}

// capabilitiesFor describes a cluster with crds.
func capabilitiesFor(version string, crds []*unstructured.Unstructured) (*common.Capabilities, error) {
	parsed, err := common.ParseKubeVersion(version)
	if err != nil {
		return nil, err
	}
	names, err := apiVersions(version, crds)
	return &common.Capabilities{KubeVersion: *parsed, APIVersions: names, HelmVersion: common.DefaultCapabilities.HelmVersion}, err
}

// bundleOf joins the rendered files in the order of `helm template`.
func bundleOf(crds []helm.CRD, files map[string]string) ([]byte, error) {
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "NOTES.txt") })
	hooks, objects, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return nil, err
	}
	var bundle []byte
	add := func(source, text string) { bundle = fmt.Appendf(bundle, "---\n# Source: %s\n%s\n", source, text) }
	for _, crd := range crds {
		add(crd.Filename, string(crd.File.Data))
	}
	for _, object := range objects {
		add(object.Name, object.Content)
	}
	for _, hook := range hooks {
		if slices.ContainsFunc(hook.Events, func(event release.HookEvent) bool { return event != release.HookTest }) {
			add(hook.Path, hook.Manifest)
		}
	}
	return bundle, nil
}
