package isolate

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Programs see the real home directory if it is the project, or if this machine cannot create containers.
// Some programs find it through /etc/passwd instead of HOME, so its credentials are covered.

var credentials = []string{".kube", ".aws", ".azure", ".config/gcloud", ".docker", ".ssh", ".gnupg", ".netrc", ".git-credentials", ".vault-token"}

// Homes returns the user's home directories: HOME, and that of /etc/passwd. Call it before RestrictEnvironment.
func Homes() []string {
	homes := []string{os.Getenv("HOME")}
	if account, err := user.Current(); err == nil && account.HomeDir != homes[0] {
		homes = append(homes, account.HomeDir)
	}
	return homes
}

// pathsToHide returns the files in KUBECONFIG, and the credentials and bound sockets in the home
// directory. It must run in the host's network namespace, since sockets are listed per namespace.
func pathsToHide() (paths []string) {
	for _, path := range filepath.SplitList(os.Getenv("KUBECONFIG")) {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			paths = append(paths, path)
		}
	}
	sockets, _ := os.ReadFile("/proc/net/unix")
	for _, home := range Homes() {
		if !filepath.IsAbs(home) {
			continue
		}
		for _, name := range credentials {
			paths = append(paths, filepath.Join(home, name))
		}
		for _, line := range strings.Split(string(sockets), "\n") {
			if _, name, found := strings.Cut(line, " "+filepath.Clean(home)+"/"); found {
				paths = append(paths, filepath.Join(home, name))
			}
		}
	}
	return paths
}

// HideCredentials covers the paths that Reexec found with empty ones. Call it only if SetUp
// returned true, and before RestrictEnvironment.
func HideCredentials() error {
	for _, path := range strings.Split(os.Getenv(hiddenVariable), "\n") {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		if info.IsDir() {
			err = unix.Mount("tmpfs", path, "tmpfs", unix.MS_RDONLY, "")
		} else {
			err = unix.Mount(os.DevNull, path, "", unix.MS_BIND, "")
		}
		if err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("hiding %s from the controller: %w", path, err)
		}
	}
	return nil
}
