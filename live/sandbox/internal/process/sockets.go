package process

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// HasUnreadData reports whether a TCP socket has a nonempty receive queue, in this network
// namespace or in those of the processes elsewhere. If ports is not nil, only those ports count.
func HasUnreadData(ports map[int]bool, elsewhere []*Process) bool {
	files := []string{"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}
	for _, p := range elsewhere { // in another network
		files = append(files, fmt.Sprintf("/proc/%d/net/tcp", p.PID()), fmt.Sprintf("/proc/%d/net/tcp6", p.PID()))
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		for _, line := range strings.Split(string(text), "\n") {
			if isUnread(strings.Fields(line), ports) {
				return true
			}
		}
	}
	return false
}

// isUnread parses a line such as "0: 0100007F:1F91 0100007F:D3C2 01 00000000:0000002A ...": local
// and remote address, state, and send and receive queue sizes.
func isUnread(fields []string, ports map[int]bool) bool {
	const established, listens = "01", "0A"
	if len(fields) < 5 || fields[3] != established && fields[3] != listens || strings.HasSuffix(fields[4], ":00000000") {
		return false
	}
	return ports == nil || ports[port(fields[1])] || ports[port(fields[2])]
}

func port(address string) int {
	_, text, _ := strings.Cut(address, ":")
	number, _ := strconv.ParseUint(text, 16, 16)
	return int(number)
}

// ListeningPorts returns the listening TCP ports in the calling thread's network namespace. It
// avoids /proc/self, since the main thread may be in another namespace.
func ListeningPorts() []int {
	const listens = "0A"
	ports := []int{}
	for _, file := range []string{"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"} {
		text, _ := os.ReadFile(file)
		for _, line := range strings.Split(string(text), "\n") {
			if fields := strings.Fields(line); len(fields) > 3 && fields[3] == listens && !slices.Contains(ports, port(fields[1])) {
				ports = append(ports, port(fields[1]))
			}
		}
	}
	return ports
}
