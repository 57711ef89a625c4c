# The build downloads nothing: tools/install provides all libraries.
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

# Linked statically if possible, because reflection calls are frequent and slower through the PLT.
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

# Debian compiles it into a library, whose header calls OpenSSL. conda-forge has only the header.
pkg_config(
    name = "httplib",
    modules = ["openssl"],
    optional_modules = ["cpp-httplib"],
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

# The same for Java.
local_repository(
    name = "rules_java",
    path = "third_party/rules_java",
)

# Every cc_test depends on a coverage merger, whether or not coverage is enabled.
local_repository(
    name = "remote_coverage_tools",
    path = "third_party/remote_coverage_tools",
)
