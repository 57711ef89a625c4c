package controllers

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

var begin = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// store is a minimal in-memory API server. Writes go through Kubernetes' own defaulting and
// validation; see admit.
type store struct {
	t       *testing.T
	objects map[string]fields // by "Kind/namespace/name", or "Kind/name"
	version int
	options Options
	acts    []string
}

// newStore returns a store with the given manifests and their namespace.
func newStore(t *testing.T, manifests string) *store {
	s := &store{t: t, objects: map[string]fields{}, options: Options{Now: begin}}
	s.apply(manifests)
	return s
}

// apply creates objects, or changes them by merging, as a user would.
func (s *store) apply(manifests string) {
	s.t.Helper()
	for _, document := range strings.Split(manifests, "\n---\n") {
		var object fields
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			s.t.Fatal(err, "\n", document)
		}
		if object == nil {
			continue
		}
		key := keyOf(object)
		if old := s.objects[key]; old != nil {
			s.store(key, admit(s.t, merge(old, object), old, object["status"] != nil))
		} else {
			s.create(key, object)
		}
	}
}

func keyOf(object fields) string {
	namespace, name := text(object, "metadata", "namespace"), text(object, "metadata", "name")
	key := text(object, "kind") + "/" + namespace + "/" + name
	return strings.TrimSuffix(strings.ReplaceAll(key, "//", "/"), "/")
}

func (s *store) create(key string, object fields) {
	s.t.Helper()
	if s.objects[key] != nil {
		s.t.Fatalf("%s already exists", key)
	}
	s.version++
	metadata := merged(part(object, "metadata"), fields{
		"uid":               fmt.Sprintf("uid-%d", s.version),
		"creationTimestamp": s.options.Now.Format(time.RFC3339),
	})
	s.store(key, admit(s.t, with(object, "metadata", metadata), nil, false))
}

// store saves an object, or removes it if it is terminating and has no finalizers or grace period
// left.
func (s *store) store(key string, object fields) {
	s.version++
	object = with(object, "metadata", with(part(object, "metadata"), "resourceVersion", fmt.Sprint(s.version)))
	held := len(list(object, "metadata", "finalizers")) > 0 || len(list(object, "spec", "finalizers")) > 0 ||
		text(object, "kind") == "Pod" && number(0, object, "metadata", "deletionGracePeriodSeconds") > 0
	if text(object, "metadata", "deletionTimestamp") != "" && !held {
		delete(s.objects, key)
		return
	}
	s.objects[key] = object
}

func merge(old, patch fields) fields {
	result := maps.Clone(old)
	if result == nil {
		result = fields{}
	}
	for name, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(result, name)
		case fields:
			result[name] = merge(part(result, name), value)
		default:
			result[name] = value
		}
	}
	return result
}

// remove deletes as a user does, with the propagation policy if one is given.
func (s *store) remove(key string, policy ...string) {
	s.t.Helper()
	if s.objects[key] == nil {
		s.t.Fatalf("%s does not exist", key)
	}
	options := fields{}
	if len(policy) > 0 {
		options["propagationPolicy"] = policy[0]
	}
	s.delete(key, options)
}

func (s *store) delete(key string, options fields) {
	old := s.objects[key]
	metadata := maps.Clone(part(old, "metadata"))
	finalizers := without(without(list(metadata, "finalizers"), "orphan"), "foregroundDeletion")
	switch text(options, "propagationPolicy") {
	case "Foreground":
		finalizers = append(finalizers, "foregroundDeletion")
	case "Orphan":
		finalizers = append(finalizers, "orphan")
	}
	metadata["finalizers"] = finalizers
	if text(metadata, "deletionTimestamp") == "" {
		grace := 0
		if text(old, "kind") == "Pod" && text(old, "spec", "nodeName") != "" {
			grace = number(30, old, "spec", "terminationGracePeriodSeconds")
		}
		metadata["deletionTimestamp"] = s.options.Now.Add(time.Duration(grace) * time.Second).Format(time.RFC3339)
		metadata["deletionGracePeriodSeconds"] = grace
	}
	if at(options, "gracePeriodSeconds") != nil {
		metadata["deletionGracePeriodSeconds"] = at(options, "gracePeriodSeconds")
	}
	s.store(key, with(old, "metadata", metadata))
}

func (s *store) do(act *Act) {
	s.t.Helper()
	key := keyOf(fields{"kind": act.Kind, "metadata": fields{"namespace": act.Namespace, "name": act.Name}})
	words := []string{act.Actor + ":", act.Verb, key, act.Subresource}
	s.acts = append(s.acts, strings.TrimSpace(strings.Join(words, " ")))
	var body fields
	if err := json.Unmarshal(act.Body, &body); err != nil {
		s.t.Fatal(err)
	}
	old := s.objects[key]
	if act.Verb == "create" && act.Subresource == "" {
		namespace := s.objects["Namespace/"+act.Namespace]
		if text(namespace, "metadata", "deletionTimestamp") != "" {
			s.t.Fatalf("%s is created in a terminating namespace", key)
		}
		s.create(key, body)
		return
	}
	if old == nil {
		s.t.Fatalf("%s: %s does not exist", act.Actor, key)
	}
	for _, same := range []string{"uid", "resourceVersion"} {
		got := text(body, "metadata", same) + text(body, "preconditions", same)
		if want := text(old, "metadata", same); got != want && act.Subresource != "binding" {
			s.t.Fatalf("%s in the request to %s %s: got %q, want %q", same, act.Verb, key, got, want)
		}
	}
	switch {
	case act.Verb == "delete":
		s.delete(key, body)
	case act.Subresource == "binding":
		s.store(key, merge(old, fields{"spec": fields{"nodeName": text(body, "target", "name")}}))
	case act.Subresource == "finalize":
		s.store(key, body)
	case act.Subresource == "status" && s.options.Minor != 0: // the validator has the newest version's rules
		s.store(key, merge(old, body))
	case act.Verb == "patch" &&
		(act.Subresource == "status" || body["status"] == nil) &&
		(act.Subresource == "" || body["spec"] == nil):
		s.store(key, admit(s.t, merge(old, body), old, act.Subresource == "status"))
	default:
		s.t.Fatalf("no server would do this: %s %s %s %s", act.Verb, key, act.Subresource, act.Body)
	}
}

// settle runs Next until convergence, and checks that input order and repetition do not matter.
func (s *store) settle() {
	s.t.Helper()
	s.acts = nil
	shuffle := rand.New(rand.NewSource(1))
	for range 600 {
		objects := s.all()
		act, err := Next(objects, s.options)
		if err != nil {
			s.t.Fatal(err)
		}
		shuffle.Shuffle(len(objects), func(i, j int) { objects[i], objects[j] = objects[j], objects[i] })
		if again, _ := Next(objects, s.options); !reflect.DeepEqual(act, again) {
			s.t.Fatalf("Next with shuffled objects:\n got %v\nwant %v", again, act)
		}
		if act == nil {
			return
		}
		s.do(act)
	}
	s.t.Fatalf("the cluster has not converged after 600 steps; the last are:\n%s",
		strings.Join(s.acts[len(s.acts)-12:], "\n"))
}

func (s *store) all() []*unstructured.Unstructured {
	objects := []*unstructured.Unstructured{}
	for _, key := range s.keys("") {
		objects = append(objects, &unstructured.Unstructured{Object: s.objects[key]})
	}
	return objects
}

// keys returns the sorted keys with a prefix.
func (s *store) keys(prefix string) []string {
	keys := []string{}
	for key := range s.objects {
		if strings.HasPrefix(key, prefix) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// one returns the only object whose key has the prefix.
func (s *store) one(prefix string) fields {
	s.t.Helper()
	keys := s.keys(prefix)
	if len(keys) != 1 {
		s.t.Fatalf("objects with the prefix %q: got %q, want 1", prefix, keys)
	}
	return s.objects[keys[0]]
}

// expectCount checks how many keys have the prefix. The subject describes them in a failure.
func (s *store) expectCount(subject, prefix string, want int) {
	s.t.Helper()
	if got := s.keys(prefix); len(got) != want {
		s.t.Errorf("%s: got %d %q, want %d", subject, len(got), got, want)
	}
}

// expect compares parts of an object, written as "path.to.field: value" in YAML.
func (s *store) expect(prefix, wanted string) {
	s.t.Helper()
	object := s.one(prefix)
	var values fields
	if err := yaml.Unmarshal([]byte(wanted), &values); err != nil {
		s.t.Fatal(err)
	}
	if differ := difference(object, values, ""); differ != "" {
		written, _ := yaml.Marshal(object)
		s.t.Errorf("%s: %s in\n%s", prefix, differ, written)
	}
}

// difference describes expected values that are missing. Lists must have equal lengths.
func difference(there, wanted any, path string) string {
	switch wanted := wanted.(type) {
	case fields:
		if len(wanted) == 0 && there == nil {
			return fmt.Sprintf("%s: got nothing, want an object", path)
		}
		for _, name := range slices.Sorted(maps.Keys(wanted)) {
			if found := difference(at(there, name), wanted[name], path+"."+name); found != "" {
				return found
			}
		}
		return ""
	case []any:
		found, _ := there.([]any)
		if len(found) != len(wanted) {
			return fmt.Sprintf("%s: got %d elements, want %d", path, len(found), len(wanted))
		}
		for i := range wanted {
			if differ := difference(found[i], wanted[i], fmt.Sprintf("%s[%d]", path, i)); differ != "" {
				return differ
			}
		}
		return ""
	}
	if !same(there, wanted) {
		return fmt.Sprintf("%s: got %v, want %v", path, there, wanted)
	}
	return ""
}
