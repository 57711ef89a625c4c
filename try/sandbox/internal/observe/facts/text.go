package facts

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/utils/lru"
)

var (
	// A word with a digit, or a suffix from the alphabet of k8s.io/apimachinery/pkg/util/rand.
	variableWord    = regexp.MustCompile(`[[:alnum:]]*\d[[:alnum:]]*|\b[bcdfghj-np-tvwxz]{5,}\b`)
	generatedSuffix = regexp.MustCompile(`^[bcdfghj-np-tvwxz24-9]{5}$`)
	wildcards       = regexp.MustCompile(`\*([-.:_]?\*)+`)
	// A UUID and any other word are matched too, so that no time is found within them.
	timeOrWord = regexp.MustCompile(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}` +
		`|(20\d\d-?[01]\d-?[0-3]\d[-Tt_ ]?[0-2]\d(?:[-:.]?\d+)*(?:[Zz]|\+\d\d:?\d\d)?` +
		`|[0-2]\d:[0-5]\d:[0-5]\d(?:\.\d+)?\b|m=\+[\d.]+)` +
		`|(\d{8,}(?:\.\d+)?)(?:[^[:alnum:]]|$)|[[:alnum:]]+`)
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

// Period is a part of a run's time. A number is a Unix time if it is within two days of it.
type Period struct{ From, To time.Time }

func (p Period) has(number string) bool {
	const margin = 48 * time.Hour
	value, _ := strconv.ParseFloat(number, 64)
	return slices.ContainsFunc([]time.Duration{time.Minute, time.Second, time.Millisecond, time.Microsecond, time.Nanosecond}, func(unit time.Duration) bool {
		nanos := value * float64(unit)
		return float64(p.From.Add(-margin).UnixNano()) < nanos && nanos < float64(p.To.Add(margin).UnixNano())
	})
}

// Times returns the dates with a time, the times of day and the Unix times in text.
func (p Period) Times(text string) (times []string) {
	if !mayHaveTime(text) {
		return nil
	}
	for _, match := range timeOrWord.FindAllStringSubmatch(text, -1) {
		if match[1] != "" {
			times = append(times, match[1])
		} else if match[2] != "" && p.has(match[2]) {
			times = append(times, match[2])
		}
	}
	return times
}

// mayHaveTime spares most texts the regular expression.
func mayHaveTime(text string) bool {
	length := 0
	for _, c := range []byte(text) {
		length++
		if c != '-' && (c < '0' || c > ':') {
			length = 0
		} else if length == len("13:01:05") {
			return true
		}
	}
	return false
}

// ReplaceTimes replaces each result of Times.
func (p Period) ReplaceTimes(text, replacement string) string {
	for _, one := range p.Times(text) {
		text = strings.Replace(text, one, replacement, 1)
	}
	return text
}
