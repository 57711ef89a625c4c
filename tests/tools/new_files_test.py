"""Plants defects in small trees, and runs the real linters of tools/lint/new_files.py on them."""

import re
import subprocess

import pytest

import compile_commands
import new_files

GO_MODULE = "module {}/planted\n\ngo 1.22\n"
GO_MAIN = "package main\n\nfunc main() {}\n"
GO_DEFECTS = {
    "redundant": "package main\n\nfunc Either(a bool) bool { return a || a }\n",
    "Sprintf": 'package main\n\nimport "fmt"\n\nvar Text = fmt.Sprintf("%d", "one")\n',
}
GO_FIXED = "package main\n\nfunc Same(a, b []int) bool { return len(a) == len(b) }\n"
CPP_DEFECT = "namespace other {}\nusing namespace other;\n"
CPP_FIXED = "namespace other {}\n"


@pytest.fixture
def check(directory, capsys, monkeypatch):
    """Writes the files of a tree, and returns the exit code and the output for it."""
    def run(new, older=None, selected=""):
        older = older or {}
        files = {**older, **new, new_files.OLDER_FILES: "\n".join(older)}
        for path, text in files.items():
            (directory / path).parent.mkdir(parents=True, exist_ok=True)
            (directory / path).write_text(text)
        built = [path for path in files if path.endswith(".cc") and "unbuilt" not in path]
        unit = compile_commands.Unit("a_unit.cc", built, ["-std=c++23", "-iquote", "."])
        monkeypatch.setattr(compile_commands, "units", lambda: [unit])
        return new_files.check(directory, [directory / selected]), capsys.readouterr().out

    return run


def assert_finds(result, path, text):
    code, output = result
    assert code == 1
    assert re.search(rf"^{re.escape(path)}:\d+:.*{text}", output, re.MULTILINE), output


@pytest.mark.installs("tidy")
class TestCpp:
    OLDER = {"a/old.h": CPP_DEFECT, "a/old.cc": "#error never parsed\n"}

    @pytest.mark.parametrize("path", ["a/new.cc", "a/new_test.cc", "a/new.h", "b/alone.h"])
    def test_only_the_new_file_has_findings(self, check, path):
        include = '#include "a/old.h"\n'
        result = check({path: include + CPP_DEFECT}, self.OLDER)
        assert_finds(result, path, "google-build-using-namespace")
        assert "old." not in result[1]
        assert check({path: include + CPP_FIXED}, self.OLDER) == (
            0, "clang-tidy passed on 1 new file\n")

    def test_an_older_header_that_does_not_compile_hides_nothing(self, check):
        result = check({"a/new.cc": '#include "a/old.h"\n'}, {"a/old.h": '#include "gone.h"\n'})
        assert_finds(result, "a/old.h", "not found")

    def test_a_source_outside_the_build_is_a_finding(self, check):
        assert_finds(check({"a/unbuilt.cc": CPP_FIXED}, self.OLDER), "a/unbuilt.cc", "BUILD.bazel")


@pytest.mark.installs("go")
class TestGo:
    OLDER = {"m/go.mod": GO_MODULE.format("stopgap.dev"), "m/main.go": GO_MAIN}

    @pytest.mark.parametrize("domain", ["stopgap.dev", "example.dev"])
    @pytest.mark.parametrize("defect", GO_DEFECTS)
    def test_a_defect_counts_only_in_a_new_file(self, check, domain, defect):
        older = {**self.OLDER, "m/go.mod": GO_MODULE.format(domain)}
        planted = {"m/a.go": GO_DEFECTS[defect]}
        assert_finds(check(planted, older), "m/a.go", defect)
        assert check({"m/b.go": "package main\n"}, older | planted) == (
            0, "go vet passed on 1 new file\n")

    @pytest.mark.parametrize("path, constraint", [
        ("m/a_test.go", ""), ("m/below/testdata/a.go", ""),
        ("m/a.go", "//go:build slow && !fast\n\n")])
    def test_tests_and_tagged_files_are_checked(self, check, path, constraint):
        result = check({path: constraint + GO_DEFECTS["redundant"]}, self.OLDER)
        assert_finds(result, path, "redundant")

    def test_an_older_file_that_does_not_compile_hides_nothing(self, check):
        older = {**self.OLDER, "m/main.go": "package main\n\nfunc main() { gone() }\n"}
        assert_finds(check({"m/a.go": GO_FIXED}, older), "m/main.go", "undefined")

    def test_a_file_outside_any_module_is_a_finding(self, check):
        assert_finds(check({"a.go": GO_FIXED}), "a.go", "go.mod")


@pytest.mark.installs("mypy", "ruff")
class TestPython:
    def test_a_new_source_needs_correct_types_and_its_imports_do_not(self, check):
        older = {"tools/old.py": "def show(text):\n    print(text)\n\n\nONE: int = ''\n"}
        source = "import old\n\n\ndef one() -> int:\n    old.show('a')\n    return {}\n"
        script = "#!/usr/bin/env python3\ndef one():\n    return {}\n"
        result = check({"tools/new.py": source.format("'1'"), "tools/run": script}, older)
        assert_finds(result, "tools/new.py", "return-value")
        assert_finds(result, "tools/run", "no-untyped-def")
        assert check({"tools/new.py": source.format("1 + 0")}, older, "tools/new.py") == (
            0, "Ruff passed on 1 new file\nmypy passed on 1 new file\n")

    @pytest.mark.parametrize("path", ["tests/support/new.py", "try/testdata/new.py"])
    def test_a_test_needs_ruff_but_no_types(self, check, path):
        assert_finds(check({path: "def one():\n    return two\n"}), path, "F821")
        assert check({path: "def one():\n    return 1\n"}) == (0, "Ruff passed on 1 new file\n")


class TestSelection:
    DEFECT = "#!/usr/bin/env bash\nrm $1\n"

    @pytest.mark.parametrize("path", ["examples/run", "a/run.sh", ".ci/run"])
    def test_a_shell_script_is_checked_unless_it_is_older(self, check, path):
        assert_finds(check({path: self.DEFECT}), path, "SC2086")
        assert check({}, {path: self.DEFECT}) == (0, "no new source files\n")

    def test_arguments_select_among_the_new_files(self, check):
        new = {"a/run": self.DEFECT, "ab/run": self.DEFECT, ".stopgap/run": self.DEFECT}
        for selected, found in (("", ["a/run", "ab/run"]), ("a", ["a/run"]), ("a/run", ["a/run"])):
            output = check(new, {"a/old": self.DEFECT}, selected)[1]
            assert re.findall(r"(?m)^(\S+):2:", output) == found

    def test_a_misspelled_path_is_an_error(self):
        run = subprocess.run([new_files.TREE / "tools/lint/new_files.py", "simm"], text=True,
                             capture_output=True, check=False)
        assert run.returncode == 2
        assert "simm is not a file or directory" in run.stderr
