package snapshot

import (
	"regexp"
	"time"
)

var timestamp = regexp.MustCompile(`"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z"`)

// Age moves every JSON string that is a UTC timestamp into the past. This simulates downtime
// without changing a clock.
func Age(text []byte, by time.Duration) []byte {
	return timestamp.ReplaceAllFunc(text, func(found []byte) []byte {
		const form = `"2006-01-02T15:04:05.999999999Z"`
		at, err := time.Parse(form, string(found))
		if err != nil {
			return found
		}
		aged := at.Add(-by).Format(form)
		if len(found) == len(`"2006-01-02T15:04:05.000000Z"`) { // metav1.MicroTime requires six digits
			aged = at.Add(-by).Format(`"2006-01-02T15:04:05.000000Z"`)
		}
		return []byte(aged)
	})
}
