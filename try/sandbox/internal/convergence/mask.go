package convergence

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"k8s.io/utils/lru"
)

var (
	// A word with a digit, or a suffix from the alphabet of k8s.io/apimachinery/pkg/util/rand.
	variableWord = regexp.MustCompile(`[[:alnum:]]*\d[[:alnum:]]*|\b[bcdfghj-np-tvwxz]{5,}\b`)
	wildcards    = regexp.MustCompile(`\*([-.:_]?\*)+`)
	timestamp    = regexp.MustCompile(`20\d\d-?[01]\d-?[0-3]\d[-Tt_ ]?[0-2]\d[-:.\d]*|\d\d:\d\d:\d\d(\.\d+)?|m=\+[\d.]+`)
	longNumber   = regexp.MustCompile(`\d{8,}(\.\d+)?`)
	reference    = regexp.MustCompile(`"(uid|resourceVersion)":"[^"]*"`)
)

// Pattern replaces the numbered and random parts of a name or command with "*".
func Pattern(text string) string {
	if known, ok := patterns.Get(text); ok {
		return known.(string)
	}
	pattern := wildcards.ReplaceAllString(variableWord.ReplaceAllString(text, "*"), "*")
	patterns.Add(text, pattern)
	return pattern
}

// patterns caches results, because every run repeats the same names and commands.
var patterns = lru.New(4096)

// withoutTimes removes the parts of a value that differ merely because time has passed.
func withoutTimes(value string, now time.Time) string {
	value = longNumber.ReplaceAllStringFunc(reference.ReplaceAllString(value, ""), func(text string) string {
		number, _ := strconv.ParseFloat(text, 64)
		for _, unit := range []time.Duration{time.Minute, time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
			if math.Abs(number*float64(unit)-float64(now.UnixNano())) < float64(48*time.Hour) {
				return ""
			}
		}
		return text
	})
	return timestamp.ReplaceAllString(value, "")
}

// family returns the pattern that an object shares with its predecessors and successors.
func (c Change) family() Object {
	if c.GenerateName != "" {
		c.Name = c.GenerateName + "*"
	}
	c.Name = Pattern(c.Name)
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
