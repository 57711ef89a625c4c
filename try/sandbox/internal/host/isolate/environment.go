package isolate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Programs inherit only the variables of the following lists.
var (
	preferences = []string{"TMPDIR", "USER", "LOGNAME", "TZ", "LANG", "LC_ALL", "LC_CTYPE", "PYENV_VERSION"}
	// SearchPaths hold lists of directories or archives.
	SearchPaths = []string{"PATH", "LD_LIBRARY_PATH", "PYTHONPATH", "NODE_PATH", "CLASSPATH", "GEM_PATH"}
	// Prefixes name a directory that has programs in bin and lib, and other data beside them.
	Prefixes = []string{"PYTHONUSERBASE", "CARGO_HOME"}
	// Installations name a directory that belongs to a language's tools.
	Installations = []string{
		"PYTHONHOME", "VIRTUAL_ENV", "PYENV_ROOT", "JAVA_HOME", "GEM_HOME", "RBENV_ROOT", "DOTNET_ROOT", "VOLTA_HOME",
		"ASDF_DATA_DIR", "MISE_DATA_DIR", "RUSTUP_HOME", "GOROOT", "GOPATH", "GOCACHE", "GOMODCACHE",
	}
)

// defaults maps inherited variables to their defaults under the home directory. These
// tools would otherwise look for their packages in the private home.
var defaults = map[string]string{
	"PYTHONUSERBASE": ".local", "PYENV_ROOT": ".pyenv", "RBENV_ROOT": ".rbenv", "VOLTA_HOME": ".volta",
	"ASDF_DATA_DIR": ".asdf", "MISE_DATA_DIR": ".local/share/mise", "RUSTUP_HOME": ".rustup", "CARGO_HOME": ".cargo",
	"GOPATH": "go", "GOCACHE": ".cache/go-build",
}

func isInherited(name string) bool {
	return slices.Contains(slices.Concat(preferences, SearchPaths, Prefixes, Installations), name)
}

// sandboxEnvironment returns the variables with which the sandbox itself starts. The controller can
// read them in /proc even after RestrictEnvironment.
func sandboxEnvironment() []string {
	needed := []string{"HOME", "GOMAXPROCS", "GOGC", "GOMEMLIMIT", "GORACE"}
	return slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return !isInherited(name) && !slices.Contains(needed, name) && !strings.HasPrefix(name, "STOPGAP_")
	})
}

// RestrictEnvironment reduces this process's environment, and so that of every child, to the
// allow-list. It creates the directory home and makes it HOME.
func RestrictEnvironment(home string) error {
	for name, relative := range defaults {
		path := filepath.Join(os.Getenv("HOME"), relative)
		if _, err := os.Stat(path); err == nil && filepath.IsAbs(path) && os.Getenv(name) == "" {
			os.Setenv(name, path)
		}
	}
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); !isInherited(name) {
			os.Unsetenv(name)
		}
	}
	os.Setenv("HOME", home)
	// A JVM would lock /tmp/hsperfdata_USER/PID, whatever TMPDIR is, and all sandboxes have the same PIDs.
	os.Setenv("_JAVA_OPTIONS", "-XX:-UsePerfData")
	return os.Mkdir(home, 0o700)
}
