package process

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// SocketInodes returns the inode numbers of the sockets that pid and its descendants have open.
func SocketInodes(pid int) map[uint32]bool {
	inodes := map[uint32]bool{}
	for _, pid := range WithDescendants(pid) {
		for _, target := range OpenFiles(pid) {
			var inode uint32
			if _, err := fmt.Sscanf(target, "socket:[%d]", &inode); err == nil {
				inodes[inode] = true
			}
		}
	}
	return inodes
}

// OpenFiles maps the file descriptors of a process to their names in /proc, such as "pipe:[12]".
func OpenFiles(pid int) map[int]string {
	files, dir := map[int]string{}, fmt.Sprintf("/proc/%d/fd/", pid)
	for _, fd := range numbersIn(dir) {
		files[fd], _ = os.Readlink(dir + strconv.Itoa(fd))
	}
	return files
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
