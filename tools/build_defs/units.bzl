"""Wrappers for the C++ rules that shorten the build.

Parsing headers and instantiating templates takes two thirds of a source's compile time. These
macros share that work: they compile the sources of a target as one generated unit, with a
precompiled header. Errors point to the original file and line.

Names in unnamed namespaces must be unique across the sources of a target.
"""

load(
    "@rules_cc//cc:defs.bzl",
    _cc_binary = "cc_binary",
    _cc_library = "cc_library",
    _cc_test = "cc_test",
)

# The packages whose precompiled header has the lifecycle's protos. A change to those protos
# rebuilds all of these packages.
_LIFECYCLE_USERS = [
    "gate",
    "lifecycle",
    "model",
    "operator",
    "reports/gate",
    "reports/tables",
    "sim",
]

# The options of the code that uses each precompiled header. GCC ignores a header that was compiled
# with other options.
OPTIONS = {
    "common": [],
    # This code catches no exception, and compiles faster without the cleanups.
    "lifecycle": ["-fno-exceptions"],
    # Its libraries for flags and YAML throw.
    "lifecycle_operator": [],
    # Compiles as fast as -O0, and a third faster than -O1.
    "common_test": ["-Og"],
    "lifecycle_test": ["-Og"],
}

def _package_is_in(directories):
    return any([(native.package_name() + "/").startswith(name + "/") for name in directories])

def _precompiled_header(is_test):
    header = "lifecycle" if _package_is_in(_LIFECYCLE_USERS) else "common"
    if is_test:
        return header + "_test"
    return "lifecycle_operator" if _package_is_in(["operator"]) else header

def _compile(rule, name, srcs, deps, is_test, **kwargs):
    header = _precompiled_header(is_test)

    # GCC treats included sources as headers and warns about their unnamed-namespace types.
    copts = ["-Wno-subobject-linkage"] + OPTIONS[header]
    for suffix in (".h", "_contents.h"):
        copts += ["-include", "tools/build_defs/" + header + suffix]
    deps = deps + ["//tools/build_defs:" + header]

    # Generated protos define the same static names, so they cannot share a unit.
    joined = [src for src in srcs if src.endswith(".cc") and not src.endswith(".pb.cc")]
    if len(joined) > 1:
        private = ["//visibility:private"]
        paths = " ".join([native.package_name() + "/" + src for src in joined])
        native.genrule(
            name = name + "_unit",
            outs = [name + "_unit.cc"],
            cmd = "printf '#include \"%s\"\\n' " + paths + " > $@",
            visibility = private,
        )
        _cc_library(name = name + "_sources", textual_hdrs = joined, visibility = private)
        deps.append(":%s_sources" % name)
        srcs = [name + "_unit.cc"] + [src for src in srcs if src not in joined]
    rule(name = name, srcs = srcs, deps = deps, copts = copts, **kwargs)

def cc_library(name, srcs = [], deps = [], **kwargs):
    if srcs:
        _compile(_cc_library, name, srcs, deps, is_test = False, **kwargs)
    else:
        _cc_library(name = name, deps = deps, **kwargs)

def cc_binary(name, srcs = [], deps = [], **kwargs):
    _compile(_cc_binary, name, srcs, deps, is_test = False, **kwargs)

def cc_test(name, srcs, deps = [], **kwargs):
    """Prefer one per directory, because each parses GoogleTest's templates and is linked."""
    _compile(_cc_test, name, srcs, deps, is_test = True, visibility = ["//:__pkg__"], **kwargs)

def cc_static_binary(name, **kwargs):
    """A program for `tools/package`, which needs no library. Sanitizers cannot be linked so."""
    cc_binary(name = name, features = ["fully_static_link"], linkopts = ["-static"], **kwargs)
