package convergence

import (
	"regexp"
	"strings"
	"time"

	"stopgap.dev/sandbox/internal/observe/facts"
)

var reference = regexp.MustCompile(`"(uid|resourceVersion)":"[^"]*"`)

// withoutTimes removes the parts of a value that differ merely because time has passed.
func withoutTimes(value string, now time.Time) string {
	return facts.Period{From: now, To: now}.ReplaceTimes(reference.ReplaceAllString(value, ""), "")
}

// family returns the pattern that an object shares with its predecessors and successors.
func (c Change) family() Object {
	if c.GenerateName != "" {
		c.Name = c.GenerateName + "*"
	}
	c.Name = facts.Pattern(c.Name)
	return c.Object
}

// creationValue is equal for objects that are named after the time of their creation.
func (c Change) creationValue(now time.Time) string {
	if prefix := withoutTimes(c.GenerateName, now); prefix != c.GenerateName {
		return prefix
	}
	return withoutTimes(c.Name, now)
}

// field returns the path under which repetitions of a change are counted. A map key that contains
// the time would never repeat, so the path ends before it.
func (c Change) field(now time.Time) string {
	path := c.Path
	for strings.Contains(path, ".") && withoutTimes(path, now) != path {
		path = path[:strings.LastIndex(path, ".")]
	}
	return path
}
