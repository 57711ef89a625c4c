package restapi

import (
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
)

// list returns all selected items on the first page. Later pages are empty, which ends a client's loop.
func (s *store) list(c call) result {
	ids, problem := s.selected(c)
	count := len(ids)
	page, _ := strconv.Atoi(c.query.Get("page"))
	offset, _ := strconv.Atoi(c.query.Get("offset"))
	if page > 1 {
		offset = count
	}
	items := []any{}
	for _, id := range ids[min(max(offset, 0), count):] {
		items = append(items, s.items[c.path][id])
	}
	return result{code: http.StatusOK, value: items, isList: true, count: count, problem: problem}
}

func (s *store) deleteSelected(c call) result {
	ids, problem := s.selected(c)
	if problem != "" || len(c.query) == 0 && !isEmpty(c.body) {
		return failure(http.StatusNotImplemented, "it is unclear which items it deletes; describe it in `calls`")
	}
	for _, id := range ids {
		s.remove(path.Join(c.path, id))
	}
	return result{code: http.StatusNoContent, value: object{}}
}

// selected returns the sorted IDs of the items whose fields equal the query's parameters. Another parameter is a
// problem, unless it is an option such as limit=100 or exact=true.
func (s *store) selected(c call) (ids []string, problem string) {
	items := s.items[c.path]
	all := slices.Sorted(maps.Keys(items))
	ids = slices.Clone(all)
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(c.query)) {
		value := c.query.Get(name)
		_, err := strconv.Atoi(value)
		isOption := c.method == http.MethodGet && (err == nil || value == "true" || value == "false")
		switch {
		case value == "" || len(all) == 0:
		case slices.ContainsFunc(all, func(id string) bool { return textAt(items[id], name) != "" }):
			ids = slices.DeleteFunc(ids, func(id string) bool { return !slices.Contains(c.query[name], textAt(items[id], name)) })
		case !isOption:
			ignored = append(ignored, name)
		}
	}
	if len(ignored) > 0 {
		problem = "no item has a field for the parameter " + strings.Join(ignored, " or ") + ", which was ignored; describe it in `calls`"
	}
	return ids, problem
}
