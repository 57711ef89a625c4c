"""Unity-build wrappers for cc_library and cc_test.

Parsing headers and instantiating templates takes two thirds of a source's compile time. These
macros share that work by compiling generated units that each include several sources. Rebuilding a
unit takes about as long as one standalone source, and errors point to the original file and line.

Names in unnamed namespaces must be unique across the sources of a target.
"""

load("@rules_cc//cc:defs.bzl", _cc_library = "cc_library", _cc_test = "cc_test")

# Trades full build time against incremental build time.
_SOURCES_PER_UNIT = 12

# Test code runs once, so further optimization costs more time than it saves.
TEST_OPTIONS = ["-O1"]

def _units(name, srcs, sources_per_unit):
    """Returns (files to compile, sources included by the generated units)."""
    joined = [src for src in srcs if src.endswith(".cc")]
    if len(joined) < 2 or sources_per_unit == 1:
        return srcs, []
    count = (len(joined) + sources_per_unit - 1) // sources_per_unit
    units = []
    for unit in range(count):
        # Sources with adjacent names tend to share the most headers.
        first = unit * len(joined) // count
        after = (unit + 1) * len(joined) // count
        file = "%s_unit_%d.cc" % (name, unit + 1)
        native.genrule(
            name = file[:-3],
            outs = [file],
            cmd = "printf '#include \"%s\"\\n' " + " ".join([
                native.package_name() + "/" + src
                for src in joined[first:after]
            ]) + " > $@",
            visibility = ["//visibility:private"],
        )
        units.append(file)
    return units + [src for src in srcs if src not in joined], joined

def _options(precompiled):
    """Returns the compiler options for a unit. `precompiled` is a label or None."""
    # GCC treats included sources as headers and warns about their unnamed-namespace types.
    options = ["-Wno-subobject-linkage"]
    if not precompiled:
        return options
    header = precompiled.replace("//", "").replace(":", "/")
    return options + ["-include", header + ".h", "-include", header + "_contents.h"]

def cc_library(
        name,
        srcs = [],
        deps = [],
        precompiled = "//tools/bazel:common_headers",
        sources_per_unit = _SOURCES_PER_UNIT,
        **kwargs):
    """A unity-build cc_library. `precompiled` is a precompiled_headers label or None."""
    if not srcs:
        _cc_library(name = name, deps = deps, **kwargs)
        return
    units, joined = _units(name, srcs, sources_per_unit)
    if native.package_name().startswith("lifecycle/"):
        units = select({"//tools/bazel:mutants": srcs, "//conditions:default": units})
    _cc_library(
        name = name,
        srcs = units,
        textual_hdrs = joined,
        copts = _options(precompiled),
        deps = deps + ([precompiled] if precompiled else []),
        **kwargs
    )

def cc_test(name, srcs, deps = [], precompiled = "//tools/bazel:test_headers", **kwargs):
    """A unity-build cc_test. Prefer one per directory, because each takes a second to link."""
    units, joined = _units(name, srcs, _SOURCES_PER_UNIT)
    if joined:
        # A cc_test takes no textual_hdrs.
        _cc_library(name = name + "_sources", testonly = True, textual_hdrs = joined)
        deps = deps + [":%s_sources" % name]
    _cc_test(
        name = name,
        srcs = units,
        copts = TEST_OPTIONS + _options(precompiled),
        deps = deps + [precompiled],
        **kwargs
    )
