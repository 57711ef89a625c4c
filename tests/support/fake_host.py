"""A fake machine for the tests of the scripts."""

import os
import re
import shutil
import subprocess
import sys

from support import TREE

# The fake Bazel generates programs that print their arguments and directory and exit with 7, and
# an api_recording that prints a file and exits with 1. A file named `broken` in the checkout fails
# the build, and one named `slow` delays it.
BAZEL = """\
echo "$*" >>"$LOG/bazel"
echo "INFO: chatter"
for flag in "$@"; do
  [[ $flag != --symlink_prefix=* ]] || bin=${flag#*=}bin
done
[[ -e slow ]] && sleep 1
[[ -e broken ]] && exit 1
mkdir -p "$bin/sim/apiserver/recording"
printf '#!/bin/bash\\ncat "$1"\\nexit 1\\n' >"$bin/sim/apiserver/recording/api_recording"
chmod 755 "$bin/sim/apiserver/recording/api_recording"
for target in "$@"; do
  [[ $target == //cli* || $target == //gate* || $target == //try* ]] || continue
  program=$bin${target/://}
  mkdir -p "${program%/*}"
  rm -f "$program"
  cat >"$program" <<END
#!/bin/bash
echo "$(cat sim/clock.cc): \\$*, in \\$PWD"
echo "\\$STOPGAP_CALLED" >"$LOG/called"
exit 7
END
  chmod 555 "$program"
done
"""
# Reports every package as installed unless $LOG/missing lists it.
DPKG_QUERY = """\
for package in "$@"; do
  grep -qxF "$package" "$LOG/missing" || echo "installed $package"
done
"""
PIP = """\
echo "$*" >>"$LOG/pip"
[[ ! -e $LOG/offline ]]
"""
# A Python with the fake pip, and with a conda_environment.py that installs the fake Bazel.
PYTHON = f"""\
case $* in
  -c*) ;;
  "-m pip "*) exec pip "$@" ;;
  "-m venv "*) install -D "$0" "$4/bin/python3" ;;
  *conda_environment.py*)
    echo "$3" >>"$LOG/environment"
    prefix=$4/env
    mkdir -p "$prefix/bin" "$prefix/share/bazel/install/key"
    cp "$0" "$prefix/bin/python3"
    printf '#!/bin/bash\\necho "fetched: $*"\\n' >"$prefix/bin/x86_64-conda-linux-gnu-g++"
    chmod +x "$prefix"/bin/*
    [[ ! -e $LOG/offline ]] && cp "$LOG/bin/debian-bazel" "$prefix/bin/bazel-real"
    ;;
  *) exec "{sys.executable}" "$@" ;;
esac
"""
# Stands in for py-rattler. The package's checksum is the contents of $LOG/checksum.
RATTLER = """\
import os, pathlib, sys, types
package_streaming, Client = sys.modules[__name__], object
def Channel(name):
    return types.SimpleNamespace(base_url=name + "/")
async def download_and_extract(client, url, into):
    log = pathlib.Path(os.environ["LOG"])
    with open(log / "conda", "a") as calls:
        print(url, file=calls)
    for name in ("bin/kube-apiserver", "bin/kube-controller-manager", "bin/kubectl",
                 "bin/helm", "bin/kustomize", "info/licenses"):
        (into / name).mkdir(parents=True)
    name = "".join(f"{one}-" for one in ("client", "helm", "kustomize") if one in url) + "checksum"
    return bytes.fromhex((log / name).read_text()), b""
"""
# Installing empties $LOG/missing.
APT_GET = """\
echo "$*" >>"$LOG/apt-get"
echo "apt chatter"
[[ $1 == update ]] || : >"$LOG/missing"
"""


class Host:
    """A directory with a minimal checkout, the fake programs and their logs."""

    def __init__(self, directory):
        self.tmp = str(directory)
        self.clone = os.path.join(self.tmp, "clone")
        for name in ("stopgap", "tools/bazel", "tools/install", "tools/test", "tools/setup/build",
                     "tools/setup/component", "tools/setup/install_kubernetes.py",
                     "tools/setup/prefetch", "tools/setup/progress", "tools/testing/api_recording"):
            self.copy_from_tree(name)
        self.copy_from_tree(".python-version")
        self.copy_from_tree("tools/setup/build_kubernetes")
        shutil.copytree(TREE / "third_party/kubernetes", f"{self.clone}/third_party/kubernetes")
        shutil.copytree(TREE / "tools/setup/requirements", f"{self.clone}/tools/setup/requirements")
        for name in ("bin", "elsewhere"):
            os.mkdir(os.path.join(self.tmp, name))
        for name, text in (("debian-bazel", BAZEL), ("bazel", "echo the wrong Bazel >&2; exit 1"),
                           ("dpkg-query", DPKG_QUERY), ("apt-get", APT_GET),
                           ("python", PYTHON), ("unshare", ""), ("getconf", "echo glibc 2.28\n"),
                           ("python3.15", PYTHON), ("gcc", "echo 16\n"), ("g++", "echo 16\n"),
                           ("pip", PIP), ("id", "echo 0\n"), ("uname", "echo x86_64\n")):
            self.add_fake(name, text)
        self.write("missing", "")
        self.write("os-release", 'ID=debian\nVERSION_ID="12"\n')
        self.write("clone/tools/setup/rattler.py", RATTLER)
        with open(os.path.join(TREE, "tools/install"), encoding="utf-8") as script:
            text = script.read()
        self.checksums = dict(re.findall(r"'(1\.\d+)\.\S+ (\w{64})'", text))
        self.write("checksum", self.checksums[max(self.checksums)])
        for package, pin in (("client", "KUBECTL"), ("helm", "HELM"), ("kustomize", "KUSTOMIZE")):
            self.write(f"{package}-checksum", text.split(f"{pin}_SHA256=")[1][:64])
        self.variables = {"KUBEBUILDER_ASSETS": "", "STOPGAP_NO_SETUP": ""}
        for path in ("tools/go", "tools/setup/build_go"):
            self.add_fake(f"../clone/{path}", f'echo "$*" >>"$LOG/{os.path.basename(path)}"\n')
        self.write("clone/WORKSPACE", "")
        self.write("clone/sim/clock.cc", "first")

    def copy_from_tree(self, name):
        os.makedirs(os.path.dirname(os.path.join(self.clone, name)), exist_ok=True)
        shutil.copy(os.path.join(TREE, name), os.path.join(self.clone, name))

    def move_clone(self, name):
        self.clone = shutil.move(self.clone, os.path.join(self.tmp, name))

    def add_fake(self, name, text):
        path = os.path.join("bin", name)
        self.write(path, "#!/bin/bash\n" + text)
        os.chmod(os.path.join(self.tmp, path), 0o755)

    def write(self, path, text):
        path = os.path.join(self.tmp, path)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)

    def calls(self, name):
        """Returns the arguments of each call to the fake `name`, in order."""
        try:
            with open(os.path.join(self.tmp, name), encoding="utf-8") as log:
                return log.read().splitlines()
        except FileNotFoundError:
            return []

    def start(self, script, *arguments, config=""):
        environment = dict(os.environ, LOG=self.tmp, STOPGAP_CONFIG=config,
                           STOPGAP_OS_RELEASE=os.path.join(self.tmp, "os-release"),
                           STOPGAP_DEBIAN_BAZEL="debian-bazel",
                           STOPGAP_PYTHONS="python", **self.variables,
                           PATH=os.path.join(self.tmp, "bin") + ":" + os.environ["PATH"])
        return subprocess.Popen([os.path.join(self.clone, script), *arguments], env=environment,
                                cwd=os.path.join(self.tmp, "elsewhere"), text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_script(self, script, *arguments, config=""):
        """Runs the script and returns the finished process, with its output in .out and .err."""
        process = self.start(script, *arguments, config=config)
        process.out, process.err = process.communicate()
        return process
