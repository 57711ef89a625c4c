package main

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The program runs itself once more, enclosed as far as the kernel allows: in a network of its own, with nothing but loopback, so
// that controllers with fixed ports run side by side; among processes of its own, which the kernel kills with the first of them;
// and with mounts of its own, for the files that Pods find. No rights are needed for it where user namespaces are allowed.

const (
	enclosureVariable = "STOPGAP_ENCLOSURE"
	privateVariable   = "STOPGAP_PRIVATE"
	refused           = 125 // exit code of one that could not settle in its enclosure
)

type enclosure struct {
	name  string
	flags uintptr
}

// enclosures from best to none. Root needs no user namespace, and is better off without: in one it could not become another user,
// which databases want to be.
func enclosures() []enclosure {
	const network, all = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID
	tries := []enclosure{{"processes", all | syscall.CLONE_NEWUSER}, {"network", network | syscall.CLONE_NEWUSER}, {"none", 0}}
	if os.Geteuid() == 0 {
		tries = append([]enclosure{{"processes", all}, {"network", network}}, tries...)
	}
	return tries
}

func isEnclosed() bool { return os.Getenv(enclosureVariable) != "" }

// enclose runs this program enclosed, takes away what it leaves, and returns its exit code.
func enclose(folder string) int {
	runtime.LockOSThread() // the kernel kills the child when this thread ends
	unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	private, err := os.MkdirTemp(folder, "sandbox")
	if err != nil {
		fmt.Fprintln(os.Stderr, "sandbox:", err)
		return 1
	}
	defer removeAbandoned(folder)
	defer os.RemoveAll(private)
	for _, e := range enclosures() {
		command := exec.Command("/proc/self/exe", os.Args[1:]...)
		command.Args[0] = os.Args[0]
		command.Env = append(os.Environ(), enclosureVariable+"="+e.name, privateVariable+"="+private)
		command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
		command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: e.flags, Pdeathsig: syscall.SIGKILL}
		if e.flags&syscall.CLONE_NEWPID == 0 {
			command.SysProcAttr.Pdeathsig = syscall.SIGTERM // it has to end the others itself: see endWithLauncher
		}
		if e.flags&syscall.CLONE_NEWUSER != 0 {
			asMyself(command.SysProcAttr)
		}
		if command.Start() != nil {
			continue
		}
		command.Wait()
		killOrphans()
		if code := command.ProcessState.ExitCode(); code != refused {
			return max(code, 0)
		}
	}
	return 1
}

// asMyself keeps the user's own number in the new user namespace, with the rights that settling there needs.
func asMyself(a *syscall.SysProcAttr) {
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	a.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE, unix.CAP_SYS_PTRACE, unix.CAP_DAC_OVERRIDE}
}

// endWithLauncher ends all that this program has started when the one that enclosed it was killed. Where processes are its own,
// the kernel does so.
func endWithLauncher() {
	killed := make(chan os.Signal, 1)
	signal.Notify(killed, syscall.SIGTERM)
	<-killed
	leave()
}

func leave() {
	killOrphans()
	os.Exit(0)
}

// removeAbandoned takes away the folder that all sandboxes share if the program that made it was killed: then its lock is free.
func removeAbandoned(folder string) {
	if _, err := os.Lstat(filepath.Join(folder, "made-by-stopgap-try")); err != nil {
		return
	}
	held, err := os.Open(folder)
	if err != nil {
		return
	}
	defer held.Close()
	if unix.Flock(int(held.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
		os.RemoveAll(folder)
	}
}

// killOrphans ends all that descends from this program.
func killOrphans() {
	killAll(func() []int { return descend(childrenOfAll(), os.Getpid(), nil)[1:] })
}

// settle makes the enclosure fit to live in. It returns whether the network is our own; if something is not allowed, the program
// ends, and is tried in a lesser enclosure.
func settle() bool {
	name := os.Getenv(enclosureVariable)
	os.Unsetenv(enclosureVariable)
	os.Unsetenv(privateVariable)
	unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if name == "none" {
		return false
	}
	err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	if err == nil && name == "processes" {
		err = unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "")
	}
	if err == nil {
		err = raiseLoopback()
	}
	if err != nil {
		os.Exit(refused)
	}
	return true
}

func raiseLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request := struct {
		name  [unix.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{flags: unix.IFF_UP | unix.IFF_RUNNING}
	copy(request.name[:], "lo")
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(socket), unix.SIOCSIFFLAGS, uintptr(unsafe.Pointer(&request))); errno != 0 {
		return errno
	}
	return nil
}

// accountFolder is where a program inside a cluster finds how to reach the API.
const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount"

// showAccount lets this folder appear there, for us alone. Where there is no such place, /var/run is covered by a folder that has
// the same in it, and the place as well, so that nothing is left behind.
func showAccount(folder, private string) error {
	if _, err := os.Stat(accountFolder); err != nil {
		if err := coverRun(filepath.Join(private, "run")); err != nil {
			return err
		}
	}
	return unix.Mount(folder, accountFolder, "", unix.MS_BIND, "")
}

func coverRun(cover string) error {
	run, err := filepath.EvalSymlinks("/var/run")
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(run)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(cover, "secrets/kubernetes.io/serviceaccount"), 0o755); err != nil {
		return err
	}
	for _, entry := range entries {
		if err := mirror(filepath.Join(run, entry.Name()), filepath.Join(cover, entry.Name()), entry.Type()); err != nil {
			return err
		}
	}
	return unix.Mount(cover, run, "", unix.MS_BIND|unix.MS_REC, "")
}

// mirror lets what is at one place appear at another as well.
func mirror(from, to string, kind os.FileMode) error {
	switch {
	case kind&os.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case filepath.Base(from) == "secrets":
		return nil // ours is there already
	case kind.IsDir():
		if err := os.MkdirAll(to, 0o755); err != nil {
			return err
		}
	default:
		if err := os.WriteFile(to, nil, 0o644); err != nil {
			return err
		}
	}
	return unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, "")
}
