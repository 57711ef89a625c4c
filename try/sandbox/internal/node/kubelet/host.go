package kubelet

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/host/lockstep"
	"stopgap.dev/sandbox/internal/node/rootfs"
)

// A process of the controller whose container has no image is a program of the host.

// userDir holds such a program's HOME and KUBECONFIG.
const userDir = "/var/run/stopgap"

// useHost makes parts of the host the container's root. The project is the current directory.
func (k *Kubelet) useHost(program *lockstep.Program, root *rootfs.Spec, spec containerSpec) (err error) {
	if root.Project, err = unix.Getwd(); err != nil {
		return err
	}
	p := spec.process
	host := rootfs.HostProgram{
		Project: root.Project, WorkingDirectory: p.WorkingDirectory, Words: p.commandLine(nil, nil), Variables: p.Variables, Homes: k.Homes,
	}
	dir, err := writeUserDir(spec)
	root.Mounts = append(outsideWritable(k.mountsOf(host), p.Files), rootfs.Mount{Source: dir, Target: userDir})
	program.Environment = append(userVariables(userDir), "TMPDIR=/tmp")
	program.Directory = root.Project
	if spec.workingDirectory != "" {
		enterWorkingDirectory(program, spec)
	}
	return err
}

// mountsOf remembers the result for the campaign, because finding it takes hundreds of system calls.
func (k *Kubelet) mountsOf(program rootfs.HostProgram) []rootfs.Mount {
	key := fmt.Sprintf("%#v", program)
	if k.hostMounts[key] == nil {
		k.hostMounts[key] = program.Mounts()
	}
	return slices.Clone(k.hostMounts[key])
}

// outsideWritable removes the mounts that would cover a part of one of the writable paths in files.
func outsideWritable(mounts, files []rootfs.Mount) []rootfs.Mount {
	return slices.DeleteFunc(mounts, func(m rootfs.Mount) bool {
		return slices.ContainsFunc(files, func(file rootfs.Mount) bool {
			return file.Kind == rootfs.Writable && rootfs.Contains(file.Target, m.Target)
		})
	})
}

func writeUserDir(spec containerSpec) (dir string, err error) {
	dir = filepath.Join(spec.dir, "user")
	err = writeFiles(dir, map[string][]byte{"kubeconfig": spec.kubeconfig})
	return dir, errors.Join(err, os.Mkdir(filepath.Join(dir, "home"), 0o700))
}

func userVariables(dir string) []string {
	return []string{
		"KUBECONFIG=" + filepath.Join(dir, "kubeconfig"),
		"HOME=" + filepath.Join(dir, "home"),
		"GOGC=400", // a short-lived Go program then collects less often
	}
}

// enterWorkingDirectory keeps the files in the user's command those of the project.
func enterWorkingDirectory(program *lockstep.Program, spec containerSpec) {
	program.Directory = spec.workingDirectory
	for i, word := range spec.process.Command {
		isOnPath := i == 0 && !strings.Contains(word, "/")
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() && !isOnPath {
			program.Command[i], _ = filepath.Abs(word)
		}
	}
}

// runUnconfined replaces createContainer on a machine that denies mounts. Only HOME, TMPDIR and the volumes are
// new. The paths in the container's arguments and variables are changed to lead to the volumes.
func runUnconfined(program *lockstep.Program, spec containerSpec) error {
	dir, err := writeUserDir(spec)
	if err != nil {
		return err
	}
	program.Environment = userVariables(dir)
	temporary, err := makeTemporary(filepath.Join(spec.dir, "tmp"))
	if temporary != nil {
		program.Environment = append(program.Environment, temporary...)
		err = fillTemporary(spec)
	}
	given := spec.process.commandLine(nil, nil)
	for i, word := range program.Command {
		if !slices.Contains(given, word) {
			program.Command[i] = relocate(word, spec.mounts)
		}
	}
	for name, value := range spec.variables {
		if _, isGiven := spec.process.Variables[name]; !isGiven {
			value = relocate(value, spec.mounts)
		}
		program.Environment = append(program.Environment, name+"="+value)
	}
	if _, missing := os.Stat(spec.workingDirectory); missing == nil {
		enterWorkingDirectory(program, spec)
	}
	return err
}

// makeTemporary creates dir, and returns the variable that makes it TMPDIR. It returns no variable if dir is
// mounted noexec, because some programs execute files from TMPDIR.
func makeTemporary(dir string) (variables []string, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	var info unix.Statfs_t
	if err := unix.Statfs(dir, &info); err != nil || info.Flags&unix.ST_NOEXEC != 0 {
		return nil, err
	}
	return []string{"TMPDIR=" + dir}, nil
}

// fillTemporary makes the default files and the projected volumes below /tmp appear in TMPDIR.
func fillTemporary(spec containerSpec) error {
	root, err := os.OpenRoot(spec.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, dir := range slices.Sorted(maps.Keys(spec.defaults)) {
		err = errors.Join(err, writeFiles(filepath.Join(spec.dir, dir), spec.defaults[dir]))
	}
	for _, m := range spec.mounts {
		if m.Kind != rootfs.ReadOnlyVolume || !strings.HasPrefix(m.Target, "/tmp/") {
			continue
		}
		link := m.Target[1:]
		if isInOtherVolume := root.MkdirAll(filepath.Dir(link), 0o755) != nil; !isInOtherVolume {
			err = errors.Join(err, root.RemoveAll(link), root.Symlink(m.Source, link))
		}
	}
	return err
}

var absolutePath = regexp.MustCompile(`(^|[=, ])/[^=, ]*`)

// relocate leads each path in text to the source of the innermost mount that contains it.
func relocate(text string, mounts []rootfs.Mount) string {
	return absolutePath.ReplaceAllStringFunc(text, func(match string) string {
		start := strings.Index(match, "/")
		path := match[start:]
		around := slices.DeleteFunc(slices.Clone(mounts), func(m rootfs.Mount) bool { return !strings.HasPrefix(path+"/", m.Target+"/") })
		if len(around) == 0 {
			return match
		}
		m := slices.MaxFunc(around, func(a, b rootfs.Mount) int { return cmp.Compare(len(a.Target), len(b.Target)) })
		return match[:start] + m.Source + strings.TrimPrefix(path, m.Target)
	})
}
