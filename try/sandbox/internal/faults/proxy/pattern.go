package proxy

import "strings"

// MatchesPattern reports whether text matches a pattern in which "*" stands for any text.
func MatchesPattern(pattern, text string) bool {
	prefix, rest, hasWildcard := strings.Cut(pattern, "*")
	if !hasWildcard {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, prefix)
	for i := 0; ok && i <= len(text); i++ {
		if MatchesPattern(rest, text[i:]) {
			return true
		}
	}
	return false
}
