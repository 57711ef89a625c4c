// Package isolate runs the sandbox in Linux namespaces, as far as the kernel allows.
//
// A network namespace lets controllers with fixed ports run in parallel. A PID namespace makes the
// kernel kill all processes when the sandbox exits. A mount namespace hides the user's
// credentials. No privileges are needed where user namespaces are allowed.
package isolate

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/process"
)

const (
	levelVariable   = "STOPGAP_ISOLATION"
	privateVariable = "STOPGAP_PRIVATE"
	hiddenVariable  = "STOPGAP_HIDDEN"
	setUpFailed     = 125 // exit code of a child that could not set up its namespaces
)

// timerSlack is how late the sandbox's real timers may fire. Go's monitor thread would otherwise wake up every
// 20 microseconds, which takes a tenth of the sandbox's time.
const timerSlack = 500 * time.Microsecond

// Hostname is that of an isolated sandbox. It is fixed, because it is part of a leader's identity.
const Hostname = "localhost"

type level struct {
	name  string
	flags uintptr
}

// levels returns the isolation levels to try, strongest first. Root avoids a user namespace if
// possible, because in one it cannot switch to another user, as many databases require.
func levels() []level {
	const network = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS
	const all = network | syscall.CLONE_NEWPID
	tries := []level{{"processes", all | syscall.CLONE_NEWUSER}, {"network", network | syscall.CLONE_NEWUSER}, {"none", 0}}
	if os.Geteuid() == 0 {
		tries = append([]level{{"processes", all}, {"network", network}}, tries...)
	}
	return tries
}

// IsChild reports whether Reexec started this process. Call it before SetUp.
func IsChild() bool { return os.Getenv(levelVariable) != "" }

// PrivateDir returns the directory that Reexec created for this process. Call it before SetUp.
func PrivateDir() string { return os.Getenv(privateVariable) }

// Reexec runs this program again with the strongest available isolation and a private directory
// under dir. It waits for the child, cleans up, and returns the child's exit code, or 128 plus the
// number of the signal that killed it.
func Reexec(dir string) int {
	runtime.LockOSThread() // the kernel kills the child when this thread ends
	unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0, 0, 0) // the child inherits it
	private, err := os.MkdirTemp(dir, "sandbox")
	if err != nil {
		fmt.Fprintln(os.Stderr, "sandbox:", err)
		return 1
	}
	defer removeAbandoned(dir)
	defer os.RemoveAll(private)
	for _, e := range levels() {
		command := exec.Command("/proc/self/exe", os.Args[1:]...)
		command.Args[0] = os.Args[0]
		command.Env = append(sandboxEnvironment(), levelVariable+"="+e.name, privateVariable+"="+private, hiddenVariable+"="+strings.Join(pathsToHide(), "\n"))
		command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
		command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: e.flags, Pdeathsig: syscall.SIGKILL}
		if e.flags&syscall.CLONE_NEWPID == 0 {
			command.SysProcAttr.Pdeathsig = syscall.SIGTERM // see ExitWithLauncher
		}
		if e.flags&syscall.CLONE_NEWUSER != 0 {
			mapCurrentUser(command.SysProcAttr)
		}
		if command.Start() != nil {
			continue
		}
		command.Wait()
		process.KillDescendants()
		if status := command.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
			fmt.Fprintln(os.Stderr, "sandbox:", command.ProcessState)
			return 128 + int(status.Signal())
		}
		if code := command.ProcessState.ExitCode(); code != setUpFailed {
			return code
		}
	}
	return 1
}

// mapCurrentUser preserves the user's IDs in the new user namespace and grants the capabilities
// that the sandbox needs there.
func mapCurrentUser(a *syscall.SysProcAttr) {
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	a.AmbientCaps = []uintptr{
		unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE, unix.CAP_NET_RAW,
		unix.CAP_SYS_PTRACE, unix.CAP_DAC_OVERRIDE, unix.CAP_SYS_CHROOT,
	}
}

// ExitWithLauncher blocks until SIGTERM, which the kernel sends when the launcher dies, and then
// calls Exit. In a PID namespace the kernel kills all processes itself.
func ExitWithLauncher() {
	killed := make(chan os.Signal, 1)
	signal.Notify(killed, syscall.SIGTERM)
	<-killed
	Exit()
}

// Exit kills all descendant processes and exits with code 0.
func Exit() {
	syscall.ForkLock.Lock() // other goroutines go on until the exit, and must start no process
	process.KillDescendants()
	os.Exit(0)
}

// removeAbandoned deletes the shared directory if its creator has died and so released its lock.
func removeAbandoned(dir string) {
	if _, err := os.Lstat(filepath.Join(dir, "made-by-stopgap-try")); err != nil {
		return
	}
	held, err := os.Open(dir)
	if err != nil {
		return
	}
	defer held.Close()
	if unix.Flock(int(held.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
		os.RemoveAll(dir)
	}
}

// SetUp configures mounts and loopback in the child, and reports whether it has its own network
// namespace. On failure it exits, and Reexec tries the next weaker level.
func SetUp() bool {
	name := os.Getenv(levelVariable)
	os.Unsetenv(levelVariable)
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
		err = setUpLoopback()
	}
	if err == nil {
		err = unix.Sethostname([]byte(Hostname))
	}
	if err != nil {
		os.Exit(setUpFailed)
	}
	return true
}

func setUpLoopback() error {
	// Buffers do not grow with the measured speed, so a message arrives in the same pieces every time.
	// Without TIME_WAIT, even a server that does not set SO_REUSEADDR can start again at once.
	// A container's root has no capability here, but may listen at any port.
	const buffers = "4096 4194304 4194304"
	for name, value := range map[string]string{
		"tcp_rmem": buffers, "tcp_wmem": buffers, "tcp_max_tw_buckets": "0", "tcp_congestion_control": "reno",
		"ip_unprivileged_port_start": "0",
	} {
		os.WriteFile("/proc/sys/net/ipv4/"+name, []byte(value), 0)
	}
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
