package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// unread tells whether bytes wait in a connection for the one who has to read them, from /proc/net/tcp. In a network of its own
// every connection counts; else only those to the door's ports.
func unread(ports map[int]bool, elsewhere []*process) bool {
	files := []string{"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}
	for _, p := range elsewhere { // in another network
		files = append(files, fmt.Sprintf("/proc/%d/net/tcp", p.id()), fmt.Sprintf("/proc/%d/net/tcp6", p.id()))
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

// isUnread reads "0: 0100007F:1F91 0100007F:D3C2 01 00000000:0000002A ...": addresses, state, and what is to be sent and read.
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
