package process

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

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
	return netip.AddrPortFrom(address.Unmap(), uint16(number))
}

// socket is a line of /proc/net/tcp.
type socket struct {
	local, remote netip.AddrPort
	listens       bool
	inode         string
}

// socketsIn returns the TCP sockets in the network namespace of the process or thread at dir.
func socketsIn(dir string) (all []socket) {
	for _, file := range []string{"/net/tcp", "/net/tcp6"} {
		text, _ := os.ReadFile(dir + file)
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); len(fields) > 9 && fields[0] != "sl" {
				all = append(all, socket{parseAddress(fields[1]), parseAddress(fields[2]), fields[3] == "0A", fields[9]})
			}
		}
	}
	return all
}

// ListeningAddresses returns the sorted TCP addresses at which any process listens in the calling
// thread's network namespace. Reading /proc/net/tcp would scan the whole machine's connections.
func ListeningAddresses() (addresses []netip.AddrPort) {
	all, err := listenersByNetlink()
	if err != nil {
		all = socketsIn("/proc/thread-self")
	}
	for _, s := range all {
		if s.listens {
			addresses = append(addresses, s.local)
		}
	}
	slices.SortFunc(addresses, netip.AddrPort.Compare)
	return slices.Compact(addresses)
}

// listenersByNetlink fails if the kernel lacks CONFIG_INET_TCP_DIAG. See sock_diag(7).
func listenersByNetlink() (all []socket, err error) {
	const getSockets, familyAt, portAt, addressAt = 18, 0, 4, 8 // TCPDIAG_GETSOCK, and offsets in inet_diag_msg
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	request := struct {
		Header    unix.NlMsghdr
		_         [52]byte
		States, _ uint32
	}{States: 1 << unix.BPF_TCP_LISTEN}
	request.Header = unix.NlMsghdr{Len: uint32(binary.Size(request)), Type: getSockets, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	text, _ := binary.Append(nil, binary.NativeEndian, request)
	if _, err := unix.Write(fd, text); err != nil {
		return nil, err
	}
	for buffer := make([]byte, 32<<10); ; {
		n, err := unix.Read(fd, buffer)
		if err != nil {
			return nil, err
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:n])
		for _, m := range messages {
			if m.Header.Type == unix.NLMSG_DONE && binary.NativeEndian.Uint32(m.Data) == 0 {
				return all, nil
			} else if m.Header.Type != getSockets {
				return nil, errors.ErrUnsupported
			}
			address := netip.AddrFrom16([16]byte(m.Data[addressAt:])).Unmap()
			if m.Data[familyAt] == unix.AF_INET {
				address = netip.AddrFrom4([4]byte(m.Data[addressAt:]))
			}
			all = append(all, socket{local: netip.AddrPortFrom(address, binary.BigEndian.Uint16(m.Data[portAt:])), listens: true})
		}
	}
}

// HasSocket reports whether pid or a descendant has the TCP socket with these addresses.
func HasSocket(pid int, local, remote netip.AddrPort) bool {
	all := socketsIn(fmt.Sprint("/proc/", pid))
	i := slices.IndexFunc(all, func(s socket) bool { return s.local == local && s.remote == remote })
	return i >= 0 && slices.ContainsFunc(WithDescendants(pid), func(one int) bool {
		return slices.Contains(slices.Collect(maps.Values(OpenFiles(one))), "socket:["+all[i].inode+"]")
	})
}
