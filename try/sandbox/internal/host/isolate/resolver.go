package isolate

import (
	"os"
	"regexp"

	"golang.org/x/sys/unix"
)

var hostsLine = regexp.MustCompile(`(?m)^\s*hosts:.*$`)

// UseResolver mounts the file config at /etc/resolv.conf in this mount namespace. It also turns off
// name services such as systemd-resolved, which would use the host's network.
func UseResolver(config string) error {
	const resolver, services = "/etc/resolv.conf", "/etc/nsswitch.conf"
	if err := unix.Mount(config, resolver, "", unix.MS_BIND, ""); err != nil {
		return &os.PathError{Op: "mount", Path: resolver, Err: err}
	}
	text, err := os.ReadFile(services)
	if err != nil {
		return nil // the default is files and DNS
	}
	if err := os.WriteFile(config+".nsswitch", hostsLine.ReplaceAll(text, []byte("hosts: files dns")), 0o644); err != nil {
		return err
	}
	return unix.Mount(config+".nsswitch", services, "", unix.MS_BIND, "")
}
