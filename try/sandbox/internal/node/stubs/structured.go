package stubs

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"k8s.io/apimachinery/pkg/util/json"

	"stopgap.dev/sandbox/internal/protocol"
)

// The oracles compare a text of the external state, whose form depends on its contents. An expression needs a value
// whose form depends only on the campaign. See docs/try/project.md#the-external-state.

// structure is a result of Structured, with the digests that it follows from.
type structure struct {
	external, stubFiles string
	value               map[string]any
}

// Structured returns the value of the variable `externalState` for a snapshot. Callers must not modify it.
func (s *Stubs) Structured(state *protocol.Snapshot) (map[string]any, error) {
	if last := s.structure; last.value != nil && last.external == state.External && last.stubFiles == state.StubFiles {
		return last.value, nil
	}
	saved, err := s.savedIn(state)
	if err != nil {
		return nil, fmt.Errorf("reading the stubs' saved files: %w", err)
	}
	value := map[string]any{}
	if saved.Dump != "" {
		dump, err := s.store.Blob(saved.Dump)
		if err != nil {
			return nil, fmt.Errorf("reading the dependency's dump: %w", err)
		}
		if s.dependency.setting != postgresTitle {
			value["dependency"] = contentsOf(dump)
		} else if value["postgres"], err = serverIn(dump); err != nil {
			return nil, fmt.Errorf("decoding the dump of PostgreSQL: %w", err)
		}
	}
	if s.rest != nil {
		if value["api"], err = itemsIn(saved.Files[restFile].Data); err != nil {
			return nil, fmt.Errorf("decoding the items of rest-api: %w", err)
		}
		delete(saved.Files, restFile)
	}
	if len(s.directories.saved) > 0 {
		value["files"] = saved.Files.contents()
	}
	s.structure = structure{state.External, state.StubFiles, value}
	return value, nil
}

// contents returns the regular files and the links by their paths.
func (all files) contents() map[string]any {
	contents := map[string]any{}
	for path, one := range all {
		if !one.Mode.IsDir() {
			contents[path] = contentsOf(one.Data)
		}
	}
	return contents
}

// contentsOf returns each form that data has. A log with the single line "1" is JSON too, so the reader must choose.
func contentsOf(data []byte) map[string]any {
	forms := map[string]any{"bytes": data}
	if !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return forms
	}
	lines := []any{}
	for line := range strings.Lines(string(data)) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	forms["text"], forms["lines"] = string(data), lines
	if value, err := decoded(data); err == nil {
		forms["json"] = value
	}
	return forms
}

// decoded keeps integers exact, as the objects of the cluster have them.
func decoded(text []byte) (value any, err error) {
	err = json.Unmarshal(text, &value)
	return value, err
}

// itemsIn returns the items of restapi.API.Save by their collection and their identifier.
func itemsIn(saved []byte) (map[string]any, error) {
	collections := map[string]any{}
	if len(saved) == 0 {
		return collections, nil
	}
	if err := json.Unmarshal(saved, &collections); err != nil {
		return nil, err
	}
	for _, collection := range collections {
		items, _ := collection.(map[string]any)
		for id, item := range items {
			if text, isText := item.(string); isText {
				if value, err := decoded([]byte(text)); err == nil {
					items[id] = value
				}
			}
		}
	}
	return collections, nil
}

// serverIn returns the dump of recipes/postgres with plain lists, and with each row as a map of its columns.
func serverIn(dump []byte) (any, error) {
	value, err := decoded(dump)
	if err != nil {
		return nil, err
	}
	server := withoutSetMarks(value)
	for _, database := range membersAt(server, "databases") {
		for _, table := range membersAt(database, "tables") {
			fields, _ := table.(map[string]any)
			rows, _ := fields["rows"].([]any)
			for i, row := range rows {
				text, _ := row.(string)
				if rows[i], err = decoded([]byte(text)); err != nil {
					return nil, err
				}
			}
		}
	}
	return server, nil
}

// withoutSetMarks replaces each {"$set": LIST} in a value by its list.
func withoutSetMarks(value any) any {
	members, _ := value.(map[string]any)
	if items, isSet := members["$set"].([]any); isSet && len(members) == 1 {
		return items
	}
	for key, member := range members {
		members[key] = withoutSetMarks(member)
	}
	return value
}

func membersAt(value any, key string) map[string]any {
	fields, _ := value.(map[string]any)
	members, _ := fields[key].(map[string]any)
	return members
}
