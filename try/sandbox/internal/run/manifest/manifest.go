// Package manifest reads the user's YAML and JSON files and tracks source lines for error messages.
package manifest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"stopgap.dev/sandbox/internal/protocol"
	"stopgap.dev/sandbox/internal/run/decode"
)

// Manifest is one object from a user's file, with its source location.
type Manifest struct {
	file   string
	line   int
	Object *unstructured.Unstructured
	within decode.Document
	Source Source
}

// Source is the way in which an object was given. It decides whether the object may be skipped.
type Source int

const (
	InFile      Source = iota // must be created
	InDirectory               // may be an unusable sample
	InBundle                  // may be of a kind that an absent add-on defines
)

// Origin returns the location as FILE:LINE.
func (m *Manifest) Origin() string { return fmt.Sprintf("%s:%d", m.file, m.line) }

// Input holds the contents of all files named in an OpenRequest.
type Input struct {
	CRDs     []*Manifest
	Objects  []*Manifest
	Workload []Step
	Skipped  []*protocol.SkippedInput
	// Deployments holds the bundle's Deployments and StatefulSets, which are not in Objects.
	Deployments []*Manifest
	// Workloads holds the bundle's other objects with containers, and TransientHooks the hooks without containers
	// that Helm deletes after an install. Neither are in Objects.
	Workloads, TransientHooks []*Manifest

	namespace    string // of objects that name none
	readsSamples bool   // whether an invalid document in a directory is skipped
}

// Step is a workload step other than an expectation.
type Step struct {
	*protocol.Step
	Apply   []*Manifest // the objects that it applies
	Merge   []byte      // its merge patch, in JSON
	Advance time.Duration
}

// ReadInput loads the files named in q. Unreadable or invalid files yield an input error.
// Templates, kustomize files and other non-objects are listed in Input.Skipped.
func ReadInput(q *protocol.OpenRequest) (*Input, error) {
	in := &Input{namespace: q.Campaign.GetNamespace()}
	if err := in.readBundle(q); err != nil {
		return nil, err
	}
	for _, path := range q.Campaign.GetCrds() {
		found, err := in.read(path)
		if err != nil {
			return nil, err
		}
		for _, m := range found {
			if isDefinition(m) {
				in.CRDs = append(in.CRDs, m)
			} else {
				in.skip(m.Origin(), "a "+m.Object.GetKind()+" is not a CustomResourceDefinition; pass it with --apply")
			}
		}
	}
	for _, path := range q.Campaign.GetApply() {
		in.readsSamples = true
		found, err := in.read(path)
		in.readsSamples = false
		if err != nil {
			return nil, err
		}
		for _, m := range found {
			if isDefinition(m) {
				in.CRDs = append(in.CRDs, m)
			} else {
				in.addObject(m)
			}
		}
	}
	return in, in.ReadSteps(q.Campaign)
}

// ReadSteps replaces Workload with the steps of a campaign. Its errors are those of ReadInput.
func (in *Input) ReadSteps(campaign *protocol.Campaign) error {
	in.Workload = nil
	for _, w := range campaign.GetSteps() {
		step := Step{Step: w}
		var err error
		switch action := w.Action.(type) {
		case *protocol.Step_Expect:
			continue
		case *protocol.Step_Advance:
			step.Advance, err = time.ParseDuration(action.Advance)
		case *protocol.Step_Patch:
			step.Merge, err = readPatch(action.Patch)
		case *protocol.Step_Apply:
			step.Apply, err = in.read(action.Apply)
			if err == nil && len(step.Apply) == 0 {
				err = protocol.InputErrorf("%s contains no objects", action.Apply)
			}
		}
		if err != nil {
			return err
		}
		in.Workload = append(in.Workload, step)
	}
	return nil
}

// readPatch returns a merge patch in JSON. Its errors do not quote the file, which may hold secrets.
func readPatch(patch *protocol.Patch) ([]byte, error) {
	if patch.GetFile() == "" {
		return []byte(patch.GetMerge()), nil
	}
	documents, err := decode.File(patch.GetFile())
	if err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	values, problem := decode.Values(documents)
	if problem != nil && problem.IsLimit() {
		return nil, protocol.InputErrorf("%s", problem.In(patch.GetFile()))
	}
	if len(values) != 1 || values[0][0] != '{' {
		return nil, protocol.InputErrorf("%s: expected a mapping in YAML or JSON", patch.GetFile())
	}
	return values[0], nil
}

// addObject adds an initial object, replacing an earlier one with the same identity.
func (in *Input) addObject(m *Manifest) {
	o := m.Object
	identity := func(o *unstructured.Unstructured) [4]string {
		return [4]string{o.GroupVersionKind().Group, o.GetKind(), cmp.Or(o.GetNamespace(), in.namespace), o.GetName()}
	}
	earlier := slices.IndexFunc(in.Objects, func(other *Manifest) bool {
		return o.GetName() != "" && identity(other.Object) == identity(o)
	})
	if earlier >= 0 {
		in.skip(in.Objects[earlier].Origin(), "the same "+o.GetKind()+" is defined again at "+m.Origin())
		in.Objects = slices.Delete(in.Objects, earlier, earlier+1)
	}
	in.Objects = append(in.Objects, m)
}

func isDefinition(m *Manifest) bool { return m.Object.GetKind() == "CustomResourceDefinition" }

// CRDObjects returns the objects in CRDs.
func (in *Input) CRDObjects() (all []*unstructured.Unstructured) {
	for _, m := range in.CRDs {
		all = append(all, m.Object)
	}
	return all
}

// skip records that objects are left out.
func (in *Input) skip(file, reason string) {
	in.record(&protocol.SkippedInput{File: file, Reason: reason, HasObjects: true})
}

// passOver records that a file or a document is no manifest.
func (in *Input) passOver(file, reason string) {
	in.record(&protocol.SkippedInput{File: file, Reason: reason})
}

func (in *Input) record(skipped *protocol.SkippedInput) {
	same := func(s *protocol.SkippedInput) bool { return s.File == skipped.File && s.Reason == skipped.Reason }
	if !slices.ContainsFunc(in.Skipped, same) {
		in.Skipped = append(in.Skipped, skipped)
	}
}

// Unusable records that the object at origin is skipped because of an input error.
func (in *Input) Unusable(origin string, problem error) {
	reason := problem.Error()
	if file, rest, found := strings.Cut(reason, ": "); found && strings.HasPrefix(file, strings.Split(origin, ":")[0]) {
		origin, reason = file, rest // the error has the more exact line
	}
	in.Skipped = append(in.Skipped, &protocol.SkippedInput{File: origin, Reason: reason, Unusable: true})
}

// read returns the objects in a file, or in all YAML and JSON files under a directory.
func (in *Input) read(path string) ([]*Manifest, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, protocol.InputErrorf("%s: no such file or directory", path)
	} else if err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	if !info.IsDir() {
		return in.readFile(path, path, false)
	}
	files, err := manifestsUnder(path)
	if err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	if len(files) == 0 {
		in.skip(path, "a directory without *.yaml, *.yml or *.json files")
	}
	patches := patchesIn(files)
	all := []*Manifest{}
	for _, file := range files {
		if by := patches[file]; by != "" {
			in.passOver(file, "a patch of "+by)
			continue
		}
		found, err := in.readFile(file, file, true)
		if err != nil {
			return nil, err
		}
		for _, m := range found {
			m.Source = InDirectory
		}
		all = append(all, found...)
	}
	return all, nil
}

// readFile reads a multi-document file, which messages call title. Unrendered templates in a directory are
// skipped.
func (in *Input) readFile(path, title string, inDirectory bool) ([]*Manifest, error) {
	documents, err := decode.File(path)
	if err != nil {
		return nil, protocol.InputErrorf("%v", err)
	}
	isTemplate := func(d decode.Document) bool {
		return d.Err != nil && !d.Err.IsLimit() && strings.Contains(d.Text, "{{")
	}
	if inDirectory && slices.ContainsFunc(documents, isTemplate) {
		in.skip(title, "an unrendered template")
		return nil, nil
	}
	all := []*Manifest{}
	for _, d := range documents {
		found, err := in.readDocument(d, title)
		if err != nil && inDirectory && in.readsSamples {
			in.Unusable(title, err)
		} else if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func (in *Input) readDocument(d decode.Document, file string) (all []*Manifest, err error) {
	if d.Err != nil {
		if secretKind.MatchString(d.Text) && !d.Err.MayBeShown() {
			return nil, protocol.InputErrorf("%s:%d: this Secret is not valid YAML", file, d.Err.Line)
		}
		return nil, protocol.InputErrorf("%s", d.Err.In(file))
	}
	for _, value := range d.Values {
		found, reason, err := objectsIn(value, d, file)
		if err != nil {
			return nil, err
		}
		if reason != "" {
			in.passOver(file, reason)
		}
		all = append(all, found...)
	}
	return all, nil
}

// objectsIn returns the objects in a value of d, or the reason for skipping it.
func objectsIn(value json.RawMessage, d decode.Document, file string) (found []*Manifest, reason string, err error) {
	if value[0] != '{' {
		return nil, "not a Kubernetes object", nil
	}
	line := d.Line + leadingLines(d.Text)
	var content map[string]any
	if err := utiljson.Unmarshal(value, &content); err != nil {
		return nil, "", protocol.InputErrorf("%s:%d: %v", file, line, err)
	}
	o := &unstructured.Unstructured{Object: content}
	switch group := o.GroupVersionKind().Group; {
	case group == "kustomize.config.k8s.io" || o.GetKind() == "Kustomization" && group == "":
		return nil, "a " + o.GetKind() + ", which is for kustomize", nil
	case o.GetAPIVersion() == "" && isMeantAsObject(content):
		return nil, "", protocol.InputErrorf("%s:%d: this object has no apiVersion; check the spelling", file, line)
	case o.GetKind() == "" && isMeantAsObject(content):
		return nil, "", protocol.InputErrorf("%s:%d: this object has no kind; check the spelling", file, line)
	case o.GetKind() == "" || o.GetAPIVersion() == "":
		return nil, "not a Kubernetes object: apiVersion or kind is missing", nil
	case o.IsList():
		list, err := o.ToList()
		if err != nil {
			return nil, "", protocol.InputErrorf("%s:%d: %v", file, line, err)
		}
		for i := range list.Items {
			found = append(found, &Manifest{file, line, &list.Items[i], d, InFile})
		}
		return found, "", nil
	case o.GetName() == "" && o.GetGenerateName() == "":
		return nil, "", protocol.InputErrorf("%s:%d: this %s has no metadata.name", file, line, o.GetKind())
	}
	m := &Manifest{file, line, o, d, InFile}
	if _, isWhole, _ := unstructured.NestedMap(content, "spec", "names"); isDefinition(m) && !isWhole {
		return nil, "a patch of a CustomResourceDefinition", nil
	}
	return []*Manifest{m}, "", nil
}

// isMeantAsObject reports whether a mapping has two of the keys of each object, in any case. The values of a chart
// and its Chart.yaml have at most one.
func isMeantAsObject(content map[string]any) bool {
	count := 0
	for key := range content {
		if slices.Contains([]string{"apiversion", "kind", "metadata"}, strings.ToLower(key)) {
			count++
		}
	}
	return count >= 2
}

// leadingLines counts the blank lines, comments and separators at the start of text.
func leadingLines(text string) int {
	for i, line := range strings.Split(text, "\n") {
		if trimmed := strings.TrimSpace(line); trimmed != "" && trimmed[0] != '#' && !strings.HasPrefix(line, "---") {
			return i
		}
	}
	return 0
}

// patchesIn maps each patch file to the kustomization that names it.
func patchesIn(files []string) map[string]string {
	patches := map[string]string{}
	for _, file := range files {
		if !strings.HasPrefix(filepath.Base(file), "kustomization.") {
			continue
		}
		documents, _ := decode.File(file)
		values, _ := decode.Values(documents)
		var k struct {
			Patches               []struct{ Path string }
			PatchesJSON6902       []struct{ Path string } `json:"patchesJson6902"`
			PatchesStrategicMerge []string                `json:"patchesStrategicMerge"`
			Configurations        []string
		}
		if len(values) == 0 || json.Unmarshal(values[0], &k) != nil {
			continue
		}
		names := append(k.PatchesStrategicMerge, k.Configurations...)
		for _, p := range append(k.Patches, k.PatchesJSON6902...) {
			names = append(names, p.Path)
		}
		for _, name := range names {
			patches[filepath.Join(filepath.Dir(file), name)] = file
		}
	}
	return patches
}

// WithNamespaces moves Namespaces to the front, and adds those that are used or listed in more, but
// not declared.
func WithNamespaces(given []*Manifest, more ...string) []*Manifest {
	isNamespace := func(m *Manifest) bool { return m.Object.GetKind() == "Namespace" && m.Object.GetAPIVersion() == "v1" }
	namespaces, others := []*Manifest{}, []*Manifest{}
	names := append([]string{"default", "kube-system"}, more...)
	for _, m := range given {
		if isNamespace(m) {
			namespaces = append(namespaces, m)
		} else {
			others = append(others, m)
			names = append(names, m.Object.GetNamespace())
		}
	}
	for _, name := range names {
		if name != "" && !slices.ContainsFunc(namespaces, func(m *Manifest) bool { return m.Object.GetName() == name }) {
			o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": name}}}
			namespaces = append(namespaces, &Manifest{file: "namespace " + name, line: 1, Object: o})
		}
	}
	return append(namespaces, others...)
}

// AllObjects returns the CRDs, the initial objects, the Deployments, the objects of the steps and the
// bundle's other workloads, in that order.
func (in *Input) AllObjects() (all []*unstructured.Unstructured) {
	groups := [][]*Manifest{in.CRDs, in.Objects, in.Deployments}
	for _, step := range in.Workload {
		groups = append(groups, step.Apply)
	}
	for _, group := range append(groups, in.Workloads) {
		for _, m := range group {
			all = append(all, m.Object)
		}
	}
	return all
}
