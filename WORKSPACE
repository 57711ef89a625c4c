# The build downloads nothing: all libraries are Debian 12 packages (see tools/install). Bazel 4.2
# itself requires the three repositories below.
workspace(name = "stopgap")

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
