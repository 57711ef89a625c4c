package rootfs

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"stopgap.dev/sandbox/internal/testing/fake"
)

func TestAHostProgramSeesOnlyWhatItNeedsOfTheHome(t *testing.T) {
	home, err := filepath.EvalSymlinks(t.TempDir())
	fake.Check(t, err)
	write := func(name, text string, mode os.FileMode) {
		path := filepath.Join(home, name)
		fake.Check(t, os.MkdirAll(filepath.Dir(path), 0o755))
		fake.Check(t, os.WriteFile(path, []byte(text), mode))
	}
	for _, name := range strings.Fields("project/a.py other/b.py top.py .config/a.yaml .local/share/key jars/a.jar") {
		write(name, "", 0o644)
	}
	for _, name := range strings.Fields(`code/bin/manager code/other/a code/etc/a
		jdk/bin/java jdk/lib/a jdk/conf/a jdk/other/a`) {
		write(name, "", 0o755)
	}
	write(".local/bin/plain", "", 0o755)
	write("python/bin/python", "", 0o755)
	write("venv/lib/python3.11/site-packages/editable.pth", "import os\n"+home+"/other\n", 0o644)
	write("venv/bin/kopf", "#!"+home+"/venv/bin/python", 0o755)
	for link, destination := range map[string]string{
		".local/bin/kopf": "../../venv/bin/kopf",
		"venv/bin/python": home + "/python/bin/python",
		"alias":           "jars",
		"project/up":      "..",
	} {
		fake.Check(t, os.Symlink(destination, filepath.Join(home, link)))
	}
	t.Setenv("PATH", home+"/.local/bin")
	for word, added := range map[string]map[string]Kind{
		"a.py ~ ~/.. up / /tmp /proc/self/root": {},
		"plain":                                 {".local/bin": Layered},
		"exec kopf run": {
			".local/bin": Layered, "venv/bin": Layered, "venv/lib": Layered, "python/bin": Layered,
			"other": ReadOnly,
		},
		"~/code/bin/manager":        {"code/bin": Layered},
		"~/jdk/bin/java":            {"jdk/bin": Layered, "jdk/lib": Layered, "jdk/conf": Layered},
		"../other/b.py":             {"other": ReadOnly},
		"~/top.py":                  {"top.py": ReadOnly},
		"--config=~/.config/a.yaml": {".config/a.yaml": ReadOnly},
		"classes:~/alias/*":         {"alias": Link, "jars": ReadOnly},
	} {
		p := HostProgram{
			Project: home + "/project",
			Homes:   []string{home},
			Words:   []string{strings.ReplaceAll(word, "~", home)},
		}
		got := map[string]Kind{}
		for _, m := range p.Mounts() {
			if Contains(home, m.Target) || Contains(m.Target, home) {
				got[strings.TrimPrefix(m.Target, home+"/")] = m.Kind
			}
		}
		want := map[string]Kind{"project": Layered, ".local/bin": ReadOnly}
		maps.Copy(want, added)
		if !maps.Equal(got, want) {
			t.Errorf("mounts for %q: got %v, want %v", word, got, want)
		}
	}
}
