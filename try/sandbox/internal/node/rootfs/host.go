package rootfs

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"stopgap.dev/sandbox/internal/host/isolate"
)

// Keep docs/try/sandbox.md in step with these lists.
var (
	systemDirectories = []string{
		"/bin", "/etc", "/lib", "/lib32", "/lib64", "/opt", "/sbin", "/usr", "/nix/store", "/gnu/store", "/home/linuxbrew/.linuxbrew",
	}
	// sharedDirectories hold the files and sockets of unrelated programs.
	sharedDirectories = []string{"/tmp", "/var/tmp", "/var/lib", "/dev/shm", "/home"}
	// ownDirectories are those of which each container has its own.
	ownDirectories = []string{"/proc", "/sys", "/run"}
	// prefixEntries are the parts of a prefix, such as ~/.local, that its programs need.
	prefixEntries = []string{"bin", "lib", "lib64", "libexec", "pyvenv.cfg"}
	// installationEntries are the further parts of an installation, such as a JDK or a conda environment.
	installationEntries = []string{"conf", "etc", "release", "share", "ssl"}
	// scriptExtensions mark the files that load code from their directory.
	scriptExtensions = []string{".py", ".js", ".cjs", ".mjs", ".ts", ".rb", ".pl", ".php", ".sh", ".jar", ".dll"}
)

// IsSystemPath reports whether a path exists in the directories that every HostProgram sees.
func IsSystemPath(path string) bool {
	return isInAny(systemDirectories, path) && exists(path)
}

func isInAny(dirs []string, path string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return Contains(dir, path) })
}

// HostProgram describes a program that has no image. All its fields must come from the user's settings, and
// none from an object.
type HostProgram struct {
	Project          string            // an absolute path without links, at which relative paths start
	WorkingDirectory string            // may be empty
	Words            []string          // its command line
	Variables        map[string]string // added to those of this process
	Homes            []string          // the user's home directories
}

// Mounts returns the parts of the host that stand for the program's image, each at its own path. The system,
// the project and the program's installation are Layered. Paths in the command line and in search paths are
// ReadOnly, unless they contain a home directory or a shared one such as /tmp.
func (p HostProgram) Mounts() []Mount {
	s := &selection{project: p.Project, mounts: map[string]Mount{}, programs: map[string]bool{}}
	for _, home := range p.Homes {
		if resolved, err := filepath.EvalSymlinks(home); err == nil {
			s.homes = append(s.homes, resolved)
		}
	}
	for _, dir := range append([]string{p.Project}, systemDirectories...) {
		if resolved := s.resolve(dir); resolved != "" && resolved != "/" {
			s.mounts[resolved] = Mount{Source: resolved, Target: resolved, Kind: Layered}
		}
	}
	s.add(p.WorkingDirectory, Layered)
	for _, path := range p.pathsIn(isolate.Installations) {
		s.add(path, Layered)
	}
	for _, path := range p.pathsIn(isolate.Prefixes) {
		s.addPrefix(path, ReadOnly)
	}
	for _, path := range p.pathsIn(isolate.SearchPaths) {
		s.add(strings.TrimSuffix(path, "*"), ReadOnly) // as in CLASSPATH=lib/*
		if filepath.Base(path) == "bin" {
			s.addPrefix(filepath.Dir(filepath.Clean(path)), ReadOnly)
		}
	}
	for _, word := range p.Words {
		s.addWord(word)
	}
	return s.outermost()
}

func (p HostProgram) pathsIn(variables []string) (paths []string) {
	for _, name := range variables {
		paths = slices.Concat(paths, filepath.SplitList(os.Getenv(name)), filepath.SplitList(p.Variables[name]))
	}
	return paths
}

// selection collects the mounts of a HostProgram.
type selection struct {
	project  string
	homes    []string
	mounts   map[string]Mount // by target
	programs map[string]bool  // the arguments of addProgram so far
}

// resolve returns the absolute path without links, or "" if it does not exist. It selects the links on the way.
func (s *selection) resolve(path string) string {
	if !filepath.IsAbs(path) {
		path = s.project + "/" + path
	}
	if _, err := os.Stat(path); err != nil { // also for a loop of links
		return ""
	}
	resolved := "/"
	for name := range strings.SplitSeq(path, "/") {
		resolved = filepath.Join(resolved, name)
		if Contains("/proc", resolved) { // its links lead to the sandbox's own files
			return ""
		}
		if destination, isLink := destinationOf(resolved); isLink {
			link := resolved
			if resolved = s.resolve(destination); resolved == "" {
				return ""
			}
			s.mounts[link] = Mount{Source: resolved, Target: link, Kind: Link}
		}
	}
	return resolved
}

// destinationOf follows one link.
func destinationOf(link string) (path string, isLink bool) {
	path, err := os.Readlink(link)
	if !filepath.IsAbs(path) {
		path = filepath.Dir(link) + "/" + path
	}
	return path, err == nil
}

// add selects a regular file or a directory, unless that would reveal unrelated files.
func (s *selection) add(path string, kind Kind) {
	path = s.resolve(path)
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return
	}
	isInPath := func(dir string) bool { return Contains(path, dir) }
	isTooWide := slices.ContainsFunc(s.homes, isInPath) || slices.ContainsFunc(sharedDirectories, isInPath)
	if !isTooWide && !isInAny(ownDirectories, path) && s.mounts[path].Kind != Layered {
		s.mounts[path] = Mount{Source: path, Target: path, Kind: kind}
	}
}

func (s *selection) addPrefix(dir string, kind Kind) {
	for _, name := range prefixEntries {
		s.add(filepath.Join(dir, name), kind)
	}
	// `pip install --editable` extends Python's search path with these files. See: the module site.
	lists, _ := filepath.Glob(filepath.Join(dir, "lib/python*/site-packages/*.pth"))
	for _, list := range lists {
		text, _ := os.ReadFile(list)
		for line := range strings.Lines(string(text)) {
			if filepath.IsAbs(line) {
				s.add(strings.TrimSpace(line), ReadOnly)
			}
		}
	}
}

// addWord selects the programs and paths in a word such as "kopf", "--config=/a/b" or "exec ../manager".
func (s *selection) addWord(word string) {
	parts := strings.FieldsFunc(word, func(c rune) bool { return strings.ContainsRune(" \t\n\"'=:,;&|<>()*", c) })
	_, value, _ := strings.Cut(word, "=") // like the whole word, it may be a path with spaces
	parts = append(parts, word, value)
	slices.Sort(parts)
	for _, part := range slices.Compact(parts) {
		s.add(part, ReadOnly)
		if program, err := exec.LookPath(part); err == nil {
			s.addProgram(program)
		} else if slices.Contains(scriptExtensions, filepath.Ext(part)) {
			s.addProgram(part)
		}
	}
}

// addProgram selects the installation of a program, and those of its link's destination and its interpreter.
// For example, ~/.local/bin/kopf may lead to a virtual environment, whose python leads to a third directory.
func (s *selection) addProgram(path string) {
	if s.programs[path] || s.resolve(path) == "" {
		return
	}
	s.programs[path] = true
	s.add(path, ReadOnly)
	dir, name := filepath.Split(path)
	dir = s.resolve(dir)
	s.addInstallation(dir)
	path = filepath.Join(dir, name)
	if destination, isLink := destinationOf(path); isLink {
		s.addProgram(destination)
	} else if line := interpreterOf(path); line != "" {
		s.addWord(line)
	}
}

// addInstallation takes the directory of a program.
func (s *selection) addInstallation(dir string) {
	if filepath.Base(dir) != "bin" {
		s.add(dir, ReadOnly)
		return
	}
	prefix := filepath.Dir(dir)
	s.addPrefix(prefix, Layered)
	// ~/.local and ~/.cargo also hold credentials.
	hasOtherData := slices.Contains(s.homes, filepath.Dir(prefix)) && strings.HasPrefix(filepath.Base(prefix), ".")
	// Without libraries, it is only a directory such as ~/code that happens to have a bin.
	if hasOtherData || !isDirectory(filepath.Join(prefix, "lib")) {
		return
	}
	for _, name := range installationEntries {
		s.add(filepath.Join(prefix, name), Layered)
	}
}

// interpreterOf returns the text after a script's "#!", or "".
func interpreterOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	var start [256]byte // the kernel's limit
	size, _ := file.Read(start[:])
	line, _, _ := strings.Cut(string(start[:size]), "\n")
	if interpreter, isScript := strings.CutPrefix(line, "#!"); isScript {
		return interpreter
	}
	return ""
}

// outermost returns the mounts in a fixed order, without those that another one provides.
func (s *selection) outermost() (mounts []Mount) {
	for _, target := range slices.Sorted(maps.Keys(s.mounts)) {
		m := s.mounts[target]
		provides := func(outer Mount) bool {
			return Contains(outer.Target, target) && (outer.Kind == Layered || m.Kind != Layered)
		}
		if target == s.project || !slices.ContainsFunc(mounts, provides) {
			mounts = append(mounts, m)
		}
	}
	return mounts
}
