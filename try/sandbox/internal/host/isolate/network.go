package isolate

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"sync"

	"golang.org/x/sys/unix"
)

// Network is an additional network namespace with only a loopback interface, and its own host name.
// A nil *Network is the namespace of this process.
type Network struct {
	Namespaces []*os.File // for setns(2): network and UTS, and IPC after SeparateIPC
}

// threadNamespaces opens those of the calling thread.
func threadNamespaces() (n *Network, err error) {
	n = &Network{Namespaces: make([]*os.File, 2)}
	for i, kind := range []string{"net", "uts"} {
		if n.Namespaces[i], err = os.Open("/proc/thread-self/ns/" + kind); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// ownNamespaces must first be called on a thread that has not left them.
var ownNamespaces = sync.OnceValues(threadNamespaces)

func (n *Network) enter() error {
	return errors.Join(unix.Setns(int(n.Namespaces[0].Fd()), 0), unix.Setns(int(n.Namespaces[1].Fd()), 0))
}

// visiting calls f, which may move the calling thread into other namespaces, and then moves it back.
func visiting(f func() error) error {
	own, err := ownNamespaces()
	if err != nil {
		return err
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer func() {
		if err := own.enter(); err != nil {
			panic(fmt.Errorf("a thread cannot return to its namespaces: %w", err))
		}
	}()
	return f()
}

// NewNetwork creates a namespace that lasts until Close. It needs CAP_SYS_ADMIN.
func NewNetwork() (n *Network, err error) {
	err = visiting(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWUTS); err != nil {
			return err
		}
		if n, err = threadNamespaces(); err != nil {
			return err
		}
		return setUpLoopback()
	})
	return n, err
}

// SeparateIPC gives the programs in the namespace their own System V objects and message queues, as a Pod
// has. See ipc_namespaces(7).
func (n *Network) SeparateIPC() error {
	const path = "/proc/thread-self/ns/ipc"
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := os.Open(path)
	if err != nil {
		return err
	}
	defer own.Close()
	if err := unix.Unshare(unix.CLONE_NEWIPC); err != nil {
		return fmt.Errorf("cannot create an IPC namespace: %w", err)
	}
	created, err := os.Open(path)
	if err == nil {
		n.Namespaces = append(n.Namespaces, created)
	}
	return errors.Join(err, unix.Setns(int(own.Fd()), unix.CLONE_NEWIPC))
}

// Close lets the namespace end with its last process and socket.
func (n *Network) Close() {
	for _, namespace := range n.Namespaces {
		namespace.Close()
	}
}

// Open returns a new file for the network namespace.
func (n *Network) Open() (namespace *os.File, err error) {
	err = n.Do(func() error {
		namespace, err = os.Open("/proc/thread-self/ns/net")
		return err
	})
	return namespace, err
}

// Hostname returns the host name of the programs in the namespace, or "" if it is unknown.
func (n *Network) Hostname() (name string) {
	n.Do(func() (err error) {
		name, err = os.Hostname()
		return err
	})
	return name
}

// SetHostname changes that name. It fails for one of more than 64 bytes.
func (n *Network) SetHostname(name string) error {
	return n.Do(func() error { return unix.Sethostname([]byte(name)) })
}

// Do calls f on a thread inside the namespace.
func (n *Network) Do(f func() error) error {
	if n == nil {
		return f()
	}
	return visiting(func() error {
		if err := n.enter(); err != nil {
			return fmt.Errorf("entering a network namespace: %w", err)
		}
		return f()
	})
}

// AddLocalRoute makes all addresses of an IPv4 prefix local to the calling thread's network
// namespace, as `ip route add local PREFIX dev lo` does. See rtnetlink(7).
func AddLocalRoute(prefix netip.Prefix) error {
	socket, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	if err != nil {
		return fmt.Errorf("opening a netlink socket: %w", err)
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
		return fmt.Errorf("requesting a route: %w", err)
	}
	if _, err := unix.Read(socket, message); err != nil {
		return fmt.Errorf("reading the response to the request for a route: %w", err)
	}
	if code := int32(binary.NativeEndian.Uint32(message[unix.SizeofNlMsghdr:])); code != 0 {
		return fmt.Errorf("adding a route to %s: %w", prefix, unix.Errno(-code))
	}
	return nil
}
