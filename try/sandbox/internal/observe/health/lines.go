package health

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"stopgap.dev/sandbox/internal/protocol"
)

const lineBytesMax = 500 // see protocol.ErrorLine

// The formats of logging libraries.
var (
	panicLine  = regexp.MustCompile(`^(panic|fatal error): |Observed a panic|http: panic serving|^thread '.*panicked at|^Exception in thread `)
	errorLevel = regexp.MustCompile(`^E\d{4} |^fail: |(^|[\s\[])(ERR|ERRO|ERROR|SEVERE|CRITICAL)[\s\[\]:]|(?i:(level|levelname|severity)"?[=:] ?"?(error|critical))|"level":50\b|^[\w.]*(Error|Exception): `)
	lowerLevel = regexp.MustCompile(`^[IW]\d{4} |(^|[\s\[])(DEBUG|INF|INFO|WARN|WARNING)[\s\[\]:]|(?i:(level|levelname|severity)"?[=:] ?"?(debug|info|warn))`)
	errorField = regexp.MustCompile(`\b(?:err|error)"?[=:] ?("(?:[^"\\]|\\.)*")`) // as logr, klog, zap and slog write it
	colour     = regexp.MustCompile("\x1b\\[[0-9;]*m")
	timeOrID   = regexp.MustCompile(`[\w-]*\d[\w-]*`)
)

// The messages of the API server and its clients.
var (
	unservedMessage    = regexp.MustCompile(`no matches for kind|could not find the requested resource`)
	conflictMessage    = regexp.MustCompile(`(?i)has been modified|conflict`)
	existenceMessage   = regexp.MustCompile(`(?i)already ?exists|not ?found`)
	failedWatchMessage = regexp.MustCompile(`if kind is a CRD, it should be installed`) // of controller-runtime
	recoveredPanic     = regexp.MustCompile(`\bpanic: .* \[recovered\]`)                // its error for a pass that has panicked
	rbacMessage        = regexp.MustCompile(`cannot \w+ resource`)
)

// alarmingParts holds, in lower case, a part of each text that panicLine, errorLevel or failedWatchMessage
// matches. Only klog's prefix has none.
var alarmingParts = []string{"err", "panic", "exception", "fail: ", "severe", "critical", `"level":50`, "is a crd"}

// mayBeAlarming spares most lines the regular expressions.
func mayBeAlarming(line string) bool {
	lower := strings.ToLower(line)
	return strings.HasPrefix(line, "E") || slices.ContainsFunc(alarmingParts, func(part string) bool { return strings.Contains(lower, part) })
}

// isError reports whether the first log level in a line is an error. Later ones are in the message.
func isError(line string) bool {
	at := errorLevel.FindStringIndex(line)
	return at != nil && !lowerLevel.MatchString(line[:at[1]])
}

// patternOf is equal for lines that differ only in times and IDs.
func patternOf(line string) string { return timeOrID.ReplaceAllString(line, "") }

func parseErrorLine(line string) *protocol.ErrorLine {
	return &protocol.ErrorLine{Text: clip(line), Cause: clip(causeIn(line)), Topic: topicOf(line)}
}

// causeIn returns the error field of a structured line, or "".
func causeIn(line string) string {
	field := errorField.FindStringSubmatch(line)
	if field == nil {
		return ""
	}
	cause, err := strconv.Unquote(field[1])
	if err != nil {
		return ""
	}
	return cause
}

func topicOf(line string) protocol.ErrorLine_Topic {
	switch {
	case unservedMessage.MatchString(line):
		return protocol.ErrorLine_UNSERVED_API
	case conflictMessage.MatchString(line):
		return protocol.ErrorLine_CONFLICT
	case existenceMessage.MatchString(line):
		return protocol.ErrorLine_EXISTENCE
	}
	return protocol.ErrorLine_OTHER
}

// clip returns valid UTF-8 of at most lineBytesMax bytes. It omits the middle of a longer text, because a
// traceback ends with its cause.
func clip(text string) string {
	const gap, endBytes = "...", 200 // redaction recognizes a value that these dots have cut
	if len(text) > lineBytesMax {
		text = text[:lineBytesMax-len(gap)-endBytes] + gap + text[len(text)-endBytes:]
	}
	return strings.ToValidUTF8(text, "")
}
