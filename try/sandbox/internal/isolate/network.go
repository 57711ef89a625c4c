package isolate

import (
	"encoding/binary"
	"net/netip"
	"runtime"

	"golang.org/x/sys/unix"
)

// Network is an additional network namespace with only a loopback interface.
type Network struct {
	Thread chan func() // functions sent here run on a thread inside the namespace
}

// NewNetwork creates a namespace that lasts until this process exits. It needs CAP_SYS_ADMIN.
func NewNetwork() (*Network, error) {
	n := &Network{Thread: make(chan func())}
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: no other goroutine may run in this namespace
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			err = raiseLoopback()
		}
		ready <- err
		for f := range n.Thread {
			f()
		}
	}()
	return n, <-ready
}

// AddLocalRoute makes all addresses of an IPv4 prefix local to the calling thread's network
// namespace, as `ip route add local PREFIX dev lo` does. See rtnetlink(7).
func AddLocalRoute(prefix netip.Prefix) error {
	socket, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	const loopbackIndex = 1
	request := struct {
		Header      unix.NlMsghdr
		Route       unix.RtMsg
		Destination unix.RtAttr
		Address     [4]byte
		Device      unix.RtAttr
		Index       uint32
	}{
		unix.NlMsghdr{Type: unix.RTM_NEWROUTE, Flags: unix.NLM_F_REQUEST | unix.NLM_F_CREATE | unix.NLM_F_ACK},
		unix.RtMsg{Family: unix.AF_INET, Dst_len: uint8(prefix.Bits()), Table: unix.RT_TABLE_LOCAL, Scope: unix.RT_SCOPE_HOST, Type: unix.RTN_LOCAL},
		unix.RtAttr{Len: 8, Type: unix.RTA_DST}, prefix.Addr().As4(),
		unix.RtAttr{Len: 8, Type: unix.RTA_OIF}, loopbackIndex,
	}
	request.Header.Len = uint32(binary.Size(request))
	message, _ := binary.Append(nil, binary.NativeEndian, request)
	if _, err := unix.Write(socket, message); err != nil {
		return err
	}
	if _, err := unix.Read(socket, message); err != nil {
		return err
	}
	if code := int32(binary.NativeEndian.Uint32(message[unix.SizeofNlMsghdr:])); code != 0 {
		return unix.Errno(-code)
	}
	return nil
}
