package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// manifest is one object as somebody wrote it.
type manifest struct {
	file   string
	line   int
	object *unstructured.Unstructured
	within document
}

func (m *manifest) origin() string { return fmt.Sprintf("%s:%d", m.file, m.line) }

// input is all that the user gives.
type input struct {
	definitions []*manifest
	given       []*manifest
	wishes      []wished
	passedOver  []passedOver
}

// wished is a wish whose file was read.
type wished struct {
	apply  []*manifest
	delete string
}

func readInput(q *openRequest) (*input, error) {
	in := &input{passedOver: []passedOver{}}
	for _, path := range q.CRDs {
		found, err := in.read(path)
		if err != nil {
			return nil, err
		}
		for _, m := range found {
			if isDefinition(m) {
				in.definitions = append(in.definitions, m)
			} else {
				in.passOver(m.origin(), "a "+m.object.GetKind()+" is no CustomResourceDefinition; --given takes it")
			}
		}
	}
	for _, path := range q.Given {
		found, err := in.read(path)
		if err != nil {
			return nil, err
		}
		for _, m := range found {
			if isDefinition(m) {
				in.definitions = append(in.definitions, m)
			} else {
				in.give(m)
			}
		}
	}
	for _, w := range q.Wishes {
		wish := wished{delete: w.Delete}
		if w.Apply != "" {
			var err error
			if wish.apply, err = in.read(w.Apply); err != nil {
				return nil, err
			}
			if len(wish.apply) == 0 {
				return nil, inputError("%s has no object in it that could be applied", w.Apply)
			}
		}
		in.wishes = append(in.wishes, wish)
	}
	return in, nil
}

// give takes an object that is there at first. Of two with one name the later counts.
func (in *input) give(m *manifest) {
	o := m.object
	about := func(o *unstructured.Unstructured) [4]string {
		return [4]string{o.GroupVersionKind().Group, o.GetKind(), cmp.Or(o.GetNamespace(), "default"), o.GetName()}
	}
	earlier := slices.IndexFunc(in.given, func(other *manifest) bool {
		return o.GetName() != "" && about(other.object) == about(o)
	})
	if earlier >= 0 {
		in.passOver(in.given[earlier].origin(), "the same "+o.GetKind()+" is given again at "+m.origin())
		in.given = slices.Delete(in.given, earlier, earlier+1)
	}
	in.given = append(in.given, m)
}

func isDefinition(m *manifest) bool { return m.object.GetKind() == "CustomResourceDefinition" }

func (in *input) definitionObjects() (all []*unstructured.Unstructured) {
	for _, m := range in.definitions {
		all = append(all, m.object)
	}
	return all
}

func (in *input) passOver(file, why string) {
	if entry := (passedOver{file, why}); !slices.Contains(in.passedOver, entry) {
		in.passedOver = append(in.passedOver, entry)
	}
}

// read returns the objects of a file, or of all YAML and JSON files below a folder.
func (in *input) read(path string) ([]*manifest, error) {
	about, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, inputError("%s: there is no such file or folder", path)
	} else if err != nil {
		return nil, inputError("%v", err)
	}
	if !about.IsDir() {
		return in.readFile(path, false)
	}
	files := []string{}
	err = filepath.WalkDir(path, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(file)) {
			files = append(files, file)
		}
		return err
	})
	if err != nil {
		return nil, inputError("%v", err)
	}
	patches := patchesIn(files)
	all := []*manifest{}
	for _, file := range files {
		if by := patches[file]; by != "" {
			in.passOver(file, "a patch of "+by)
			continue
		}
		found, err := in.readFile(file, true)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// readFile reads documents divided by "---". In a folder there may be templates, which cannot be read before they are rendered.
func (in *input) readFile(path string, isOfFolder bool) ([]*manifest, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, inputError("%v", err)
	}
	if isOfFolder && strings.Contains(string(text), "{{") {
		if _, err := yaml.YAMLToJSON(text); err != nil {
			in.passOver(path, "a template, which has to be rendered first")
			return nil, nil
		}
	}
	all := []*manifest{}
	for _, d := range documents(string(text)) {
		found, why, err := d.objects(path)
		if err != nil {
			return nil, err
		}
		if why != "" {
			in.passOver(path, why)
		}
		all = append(all, found...)
	}
	return all, nil
}

type document struct {
	line int // its first, from 1
	text string
}

func documents(text string) []document {
	all := []document{{line: 1}}
	for i, line := range strings.SplitAfter(text, "\n") {
		if marker := strings.TrimRight(line, " \t\r\n"); marker == "---" || strings.HasPrefix(line, "--- ") {
			all = append(all, document{line: i + 2})
			continue
		}
		all[len(all)-1].text += line
	}
	return all
}

var lineInError = regexp.MustCompile(`line (\d+): `)

// objects returns what a document holds; `why` says why that is nothing.
func (d document) objects(file string) (found []*manifest, why string, err error) {
	var value any
	if err := yaml.Unmarshal([]byte(d.text), &value); err != nil {
		line, message := d.line, strings.TrimPrefix(strings.TrimPrefix(err.Error(), "error converting YAML to JSON: "), "yaml: ")
		if at := lineInError.FindStringSubmatch(message); at != nil {
			within, _ := strconv.Atoi(at[1])
			line, message = line+within-1, strings.Replace(message, at[0], "", 1)
		}
		return nil, "", inputError("%s:%d: this is no YAML: %s", file, line, message)
	}
	content, isObject := value.(map[string]any)
	line := d.line + leadingLines(d.text)
	switch {
	case value == nil:
		return nil, "", nil
	case !isObject:
		return nil, "no object", nil
	}
	o := &unstructured.Unstructured{Object: content}
	switch group := o.GroupVersionKind().Group; {
	case o.GetKind() == "" || o.GetAPIVersion() == "":
		return nil, "no object: it has no apiVersion and kind", nil
	case group == "kustomize.config.k8s.io":
		return nil, "a " + o.GetKind() + ", which is for kustomize", nil
	case o.IsList():
		list, err := o.ToList()
		if err != nil {
			return nil, "", inputError("%s:%d: %v", file, line, err)
		}
		for i := range list.Items {
			found = append(found, &manifest{file, line, &list.Items[i], d})
		}
		return found, "", nil
	case o.GetName() == "" && o.GetGenerateName() == "":
		return nil, "", inputError("%s:%d: this %s has no metadata.name", file, line, o.GetKind())
	}
	m := &manifest{file, line, o, d}
	if _, isWhole, _ := unstructured.NestedMap(content, "spec", "names"); isDefinition(m) && !isWhole {
		return nil, "a patch of a CustomResourceDefinition", nil
	}
	return []*manifest{m}, "", nil
}

// leadingLines are those before an object begins: empty ones and comments.
func leadingLines(text string) int {
	for i, line := range strings.Split(text, "\n") {
		if trimmed := strings.TrimSpace(line); trimmed != "" && trimmed[0] != '#' {
			return i
		}
	}
	return 0
}

// patchesIn finds the files that kustomizations name as patches, and by which.
func patchesIn(files []string) map[string]string {
	patches := map[string]string{}
	for _, file := range files {
		if !strings.HasPrefix(filepath.Base(file), "kustomization.") {
			continue
		}
		text, _ := os.ReadFile(file)
		var k struct {
			Patches               []struct{ Path string }
			PatchesJSON6902       []struct{ Path string } `json:"patchesJson6902"`
			PatchesStrategicMerge []string                `json:"patchesStrategicMerge"`
			Configurations        []string
		}
		if yaml.Unmarshal(text, &k) != nil {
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
