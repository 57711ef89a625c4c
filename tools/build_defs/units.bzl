"""Wrappers for the C++ rules that shorten the build.

Parsing headers and instantiating templates takes two thirds of a source's compile time. These
macros share that work: they compile the sources of a target as one generated unit, with a
precompiled header. Errors point to the original file and line.

The libraries of an entry of SHARED_UNITS form one unit together.

Names in unnamed namespaces must be unique across the sources of a unit.
"""

load(
    "@rules_cc//cc:defs.bzl",
    _cc_binary = "cc_binary",
    _cc_library = "cc_library",
    _cc_test = "cc_test",
)

# Libraries that are compiled together, by the name of the unit. Each library keeps its own
# dependencies and visibility. The members of a unit need the same precompiled header, and must not
# depend on each other through a library outside the unit.
#
# A larger unit shortens the first build, and lengthens the build after an edit. So lifecycle/ has
# no entry. Nor has model/checks, which includes the controllers' headers. For the same reason, the
# entries other than "passes" include only lifecycle/api/ and few other headers of it.
SHARED_UNITS = {
    "gate": [
        "//reports/gate:gate",
        "//reports/tables:tables",
        "//gate:gate",
    ],
    "passes": [
        "//model/catalog:catalog",
        "//model/passes:passes",
    ],
    "process": [
        "//base:command",
        "//base:files",
        "//base:subprocess",
    ],
    "protos": [
        "//engine:schedule_cc_proto",
        "//engine:timeline_cc_proto",
        "//reports:report_cc_proto",
        "//reports/render:sarif_cc_proto",
    ],
    "reports": [
        "//reports:reports",
        "//reports/render:render",
    ],
    "scenarios": [
        "//model/judge:judge",
        "//model/scenarios:scenarios",
    ],
    "search": [
        "//model/search:search",
        "//model/search/swarm:swarm",
        "//model/table:table",
    ],
    "sim_cluster": [
        "//sim/state:state",
        "//sim/kube:kube",
    ],
    "sim_ptah": [
        "//sim/ptah:ptah",
        "//sim/users:users",
        "//sim:actors",
    ],
}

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
    "tests/gate",
    "tests/releases",
    "tools/mutation",
]

# The options of the code that uses each precompiled header. GCC ignores a header that was compiled
# with other options.
OPTIONS = {
    "common": [],
    # This code catches no exception, and compiles faster without the cleanups.
    "lifecycle": ["-fno-exceptions"],
    # For a debugger. The protos have no debug information, so each unit describes their classes.
    "lifecycle_debug": [
        "-fno-exceptions",
        "-O0",
        "-U_FORTIFY_SOURCE",
        "-g",
        # Otherwise gdb stops in a function before its arguments are stored.
        "-fno-omit-frame-pointer",
        "-fno-stack-protector",
    ] + select({
        "//tools/build_defs:clang": ["-fstandalone-debug"],
        "//conditions:default": ["-femit-class-debug-always"],
    }),
    # Its libraries for flags and YAML throw.
    "lifecycle_operator": [],
    # Compiles as fast as -O0, and a third faster than -O1.
    "common_test": ["-Og"],
    "lifecycle_test": ["-Og"],
}

# The static names that the code of every proto defines.
_PROTO_STATICS = ["file_default_instances", "schemas"]

_PRIVATE = ["//visibility:private"]

def _is_in(package, directories):
    return any([(package + "/").startswith(name + "/") for name in directories])

def _precompiled_header(package, is_test):
    header = "lifecycle" if _is_in(package, _LIFECYCLE_USERS) else "common"
    if is_test:
        return header + "_test"
    return "lifecycle_operator" if _is_in(package, ["operator"]) else header

def _compile_with(header, rule, deps, **kwargs):
    # GCC treats included sources as headers and warns about their unnamed-namespace types.
    copts = ["-Wno-subobject-linkage"] + OPTIONS[header]
    for suffix in (".h", "_contents.h"):
        copts += ["-include", "tools/build_defs/" + header + suffix]
    rule(deps = deps + ["//tools/build_defs:" + header], copts = copts, **kwargs)

def _lines_to_include(source):
    path = native.package_name() + "/" + source
    include = '#include "%s"' % path
    if not source.endswith(".pb.cc"):
        return [include]
    suffix = path.replace("/", "_").replace(".", "_")
    return (["#define %s %s_%s" % (name, name, suffix) for name in _PROTO_STATICS] + [include] +
            ["#undef " + name for name in _PROTO_STATICS])

def _unit_file(name, is_generated):
    """.bazelrc and the linters recognize generated code by the suffix .pb.cc."""
    return name + ("_unit.pb.cc" if is_generated else "_unit.cc")

def _join(name, sources, visibility, deps = []):
    """Declares the file NAME_unit, which includes `sources`, and the library NAME_sources."""
    lines = [line for source in sources for line in _lines_to_include(source)]
    native.genrule(
        name = name + "_unit",
        outs = [_unit_file(name, is_generated = sources[0].endswith(".pb.cc"))],
        cmd = "cat > $@ <<END\n%s\nEND" % "\n".join(lines),
        visibility = visibility,
    )
    _cc_library(
        name = name + "_sources",
        textual_hdrs = sources,
        deps = deps,
        visibility = visibility,
    )

def _compile(rule, name, srcs, deps, is_test, **kwargs):
    generated = [src for src in srcs if src.endswith(".pb.cc")]
    handwritten = [src for src in srcs if src.endswith(".cc") and src not in generated]
    joined = handwritten or generated
    if len(joined) > 1:
        _join(name, joined, _PRIVATE)
        deps = deps + [":%s_sources" % name]
        srcs = [":%s_unit" % name] + [src for src in srcs if src not in joined]
    header = _precompiled_header(native.package_name(), is_test)
    _compile_with(header, rule, deps, name = name, srcs = srcs, **kwargs)

def _full_label(label):
    """Returns "//sim/kube:kube" for "//sim/kube", or for ":kube" in that package."""
    if label.startswith(":"):
        return "//" + native.package_name() + label
    return label if ":" in label else label + ":" + label.split("/")[-1]

def _shared_unit_of(label):
    for unit, members in SHARED_UNITS.items():
        if _full_label(label) in members:
            return unit
    return None

def _add_to_shared_unit(unit, name, srcs, deps, hdrs = [], visibility = None):
    sources = [src for src in srcs if src.endswith(".cc")]
    headers = ":%s_headers" % name

    # Another member's library depends on the unit, so the unit needs only that member's headers.
    _cc_library(
        name = name + "_headers",
        hdrs = hdrs + [src for src in srcs if src not in sources],
        deps = [
            _full_label(dep) + "_headers" if _shared_unit_of(dep) == unit else dep
            for dep in deps
        ],
        visibility = visibility,
    )
    _join(name, sources, ["//tools/build_defs:__pkg__"], deps = [headers])
    _cc_library(
        name = name,
        deps = [headers, "//tools/build_defs:%s_code" % unit],
        visibility = visibility,
    )

def shared_unit(name):
    """Compiles the entry `name` of SHARED_UNITS."""
    members = SHARED_UNITS[name]
    packages = [Label(member).package for member in members]
    native.genrule(
        name = name + "_unit",
        srcs = [member + "_unit" for member in members],
        outs = [_unit_file(name, is_generated = members[0].endswith("_cc_proto"))],
        cmd = "cat $(SRCS) > $@",
        visibility = _PRIVATE,
    )
    _compile_with(
        _precompiled_header(packages[0], is_test = False),
        _cc_library,
        name = name + "_code",
        srcs = [":%s_unit" % name],
        deps = [member + "_sources" for member in members],
        # A dependency may call back into a member, as the checks call model/judge.
        alwayslink = True,
        visibility = ["//%s:__pkg__" % package for package in depset(packages).to_list()],
    )

def _add_debug_copy(name, srcs):
    """Declares NAME_debug. A program that links it gets none of the optimized code of NAME."""
    is_joined = len(srcs) > 1
    _compile_with(
        "lifecycle_debug",
        _cc_library,
        name = name + "_debug",
        srcs = [":%s_unit" % name] if is_joined else srcs,
        deps = [":" + name] + ([":%s_sources" % name] if is_joined else []),
        alwayslink = True,
        tags = ["manual"],
        visibility = ["//gate/cli:__pkg__"],
    )

def cc_library(name, srcs = [], deps = [], **kwargs):
    if srcs and _is_in(native.package_name(), ["lifecycle"]) and not kwargs.get("testonly"):
        _add_debug_copy(name, srcs)
    unit = _shared_unit_of(":" + name)
    if unit:
        _add_to_shared_unit(unit, name, srcs, deps, **kwargs)
    elif srcs:
        _compile(_cc_library, name, srcs, deps, is_test = False, **kwargs)
    else:
        _cc_library(name = name, deps = deps, **kwargs)

def cc_proto_library(name, srcs, imports = [], deps = [], **kwargs):
    """Declares the code of protos, which unlike Bazel's own rule uses a precompiled header.

    The code uses reflection instead of generated methods. That is fast enough for files, but not
    for the simulated objects, which lifecycle/api generates.

    Args:
      name: Ends in _cc_proto.
      srcs: The .proto files.
      imports: The .proto files of other packages that `srcs` import.
      deps: The libraries of `imports`.
      **kwargs: Other attributes of cc_library.
    """
    sources = [src.replace(".proto", ".pb.cc") for src in srcs]
    headers = [src.replace(".proto", ".pb.h") for src in srcs]
    native.genrule(
        name = name + "_generated",
        srcs = srcs + imports,
        outs = sources + headers,
        cmd = "$(location //third_party:protoc) -I. --cpp_out=code_size:$(GENDIR) " +
              " ".join(["$(location %s)" % src for src in srcs]),
        tools = ["//third_party:protoc"],
        visibility = _PRIVATE,
    )
    cc_library(name, sources, deps + ["//third_party:protobuf"], hdrs = headers, **kwargs)

def cc_binary(name, srcs = [], deps = [], **kwargs):
    _compile(_cc_binary, name, srcs, deps, is_test = False, **kwargs)

def cc_test(name, srcs, deps = [], tier = "quick", **kwargs):
    """Prefer one per directory and tier, because each parses GoogleTest's templates and is linked.

    `tier` is "quick", "full" or "nightly". It becomes the tag by which tools/test selects.
    """
    _compile(_cc_test, name, srcs, deps, is_test = True, tags = [tier], **kwargs)

def cc_static_binary(name, **kwargs):
    """A program for the release archive, which needs no library. Sanitizers cannot be linked so."""
    cc_binary(name = name, features = ["fully_static_link"], linkopts = ["-static"], **kwargs)
