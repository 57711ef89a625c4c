"""A rule that builds a precompiled header."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def _precompiled_headers_impl(ctx):
    header = ctx.actions.declare_file(ctx.label.name + ".h")
    compiled = ctx.actions.declare_file(ctx.label.name + ".h.gch")
    ctx.actions.write(header, "".join(["#include \"%s\"\n" % name for name in ctx.attr.headers]))

    toolchain = find_cpp_toolchain(ctx)
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )
    used = cc_common.merge_cc_infos(cc_infos = [dep[CcInfo] for dep in ctx.attr.deps])
    context = used.compilation_context

    # Use the same flags as cc_library. If they differ, the compiler ignores the precompiled header.
    variables = cc_common.create_compile_variables(
        feature_configuration = features,
        cc_toolchain = toolchain,
        source_file = header.path,
        output_file = compiled.path,
        user_compile_flags =
            ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + ctx.attr.copts +
            ["-x", "c++-header"],
        include_directories = context.includes,
        quote_include_directories = context.quote_includes,
        system_include_directories = context.system_includes,
        preprocessor_defines = context.defines,
        use_pic = True,
    )
    ctx.actions.run(
        mnemonic = "CppPrecompile",
        progress_message = "Precompiling shared headers",
        executable = cc_common.get_tool_for_action(
            feature_configuration = features,
            action_name = "c++-compile",
        ),
        arguments = cc_common.get_memory_inefficient_command_line(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        env = cc_common.get_environment_variables(
            feature_configuration = features,
            action_name = "c++-compile",
            variables = variables,
        ),
        inputs = depset([header], transitive = [context.headers, toolchain.all_files]),
        outputs = [compiled],
    )

    # Dependency files omit the contents of a precompiled header, so Bazel would keep stale objects.
    # Each source therefore also includes this file, which holds a digest of the headers.
    contents = ctx.actions.declare_file(ctx.label.name + "_contents.h")
    ctx.actions.run_shell(
        mnemonic = "DigestHeaders",
        command = "printf '// %s\\n' $(cat \"${@:2}\" | sha256sum | head -c 64) > \"$1\"",
        arguments = [ctx.actions.args().add(contents).add(header).add_all(context.headers)],
        inputs = depset([header], transitive = [context.headers]),
        outputs = [contents],
    )
    own = cc_common.create_compilation_context(headers = depset([header, compiled, contents]))
    return [
        DefaultInfo(files = depset([header, compiled, contents])),
        cc_common.merge_cc_infos(cc_infos = [CcInfo(compilation_context = own), used]),
    ]

precompiled_headers = rule(
    implementation = _precompiled_headers_impl,
    doc = "Precompiles `headers` into NAME.h.gch, for use with `-include NAME.h`.",
    attrs = {
        "headers": attr.string_list(doc = "Paths to include.", mandatory = True),
        "copts": attr.string_list(doc = "Must match the options of the including sources."),
        "deps": attr.label_list(providers = [CcInfo]),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
)
