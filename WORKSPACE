# The build downloads nothing: all libraries are system packages (see tools/install).
workspace(name = "stopgap")

load("//third_party:pkg_config.bzl", "pkg_config")

pkg_config(
    name = "absl",
    modules = [
        "absl_cord",
        "absl_flat_hash_map",
        "absl_flat_hash_set",
        "absl_statusor",
        "absl_str_format",
        "absl_strings",
        "absl_time",
    ],
)

# Linked statically, because reflection calls are frequent and slower through the PLT.
pkg_config(
    name = "protobuf",
    archives = ["protobuf"],
    modules = ["protobuf"],
)

# The archive's program is linked statically.
pkg_config(
    name = "crypto",
    modules = [
        "--static",
        "libcrypto",
    ],
)

# Its header calls OpenSSL.
pkg_config(
    name = "httplib",
    modules = [
        "cpp-httplib",
        "openssl",
    ],
)

pkg_config(
    name = "gtest",
    modules = [
        "gtest_main",
        "gmock",
    ],
)

[
    pkg_config(
        name = name,
        modules = [module],
    )
    for name, module in (
        ("curl", "libcurl"),
        ("libpq", "libpq"),
        ("prometheus", "prometheus-cpp-core"),
        ("yaml_cpp", "yaml-cpp"),
    )
]

# Bazel 4.2 itself requires the three repositories below.

# Debian's bazel-rules-cc does not load under Debian's Bazel. This shim re-exports the built-in
# rules under the name that newer Bazel versions require.
local_repository(
    name = "rules_cc",
    path = "third_party/rules_cc",
)

# Installed by the package bazel-rules-java; Bazel's embedded tools load it although no Java is
# built here.
local_repository(
    name = "rules_java",
    path = "/usr/share/bazel/rules/java",
)

# Every cc_test depends on a coverage merger, whether or not coverage is enabled.
local_repository(
    name = "remote_coverage_tools",
    path = "third_party/remote_coverage_tools",
)
