package process

import (
	"encoding/binary"
	"fmt"
	"net/netip"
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

// parseAddress parses an address of /proc/net/tcp, whose 32-bit words are in the host's byte order.
func parseAddress(text string) netip.AddrPort {
	host, port, _ := strings.Cut(text, ":")
	var raw []byte
	for word := range slices.Chunk([]byte(host), 8) {
		number, _ := strconv.ParseUint(string(word), 16, 32)
		raw = binary.NativeEndian.AppendUint32(raw, uint32(number))
	}
	address, _ := netip.AddrFromSlice(raw)
	number, _ := strconv.ParseUint(port, 16, 16)
	return netip.AddrPortFrom(address, uint16(number))
}

// listeners returns the listening TCP sockets in the calling thread's network namespace, by inode.
// It avoids /proc/self, since the main thread may be in another namespace.
func listeners() map[uint32]netip.AddrPort {
	const listens = "0A"
	found := map[uint32]netip.AddrPort{}
	for _, file := range []string{"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"} {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); len(fields) > 9 && fields[3] == listens {
				inode, _ := strconv.ParseUint(fields[9], 10, 32)
				found[uint32(inode)] = parseAddress(fields[1])
			}
		}
	}
	return found
}

// ListeningPorts returns the sorted TCP ports at which a process listens in the calling thread's
// network namespace, apart from those of a cluster's Services, Pods and DNS server.
func ListeningPorts() (ports []int) {
	for _, address := range listeners() {
		if ip := address.Addr().Unmap(); !ip.IsPrivate() && address.Port() != 53 {
			ports = append(ports, int(address.Port()))
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// ListeningAddresses returns the sorted TCP addresses at which pid and its descendants listen.
func ListeningAddresses(pid int) (addresses []netip.AddrPort) {
	owned := SocketInodes(pid)
	for inode, address := range listeners() {
		if owned[inode] {
			addresses = append(addresses, address)
		}
	}
	slices.SortFunc(addresses, netip.AddrPort.Compare)
	return addresses
}
