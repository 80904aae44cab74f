"""Emits the tables: all APIs, all message types."""

from cpp import NOTICE


def api_table(apis):
    lines = [NOTICE, "#include <moldau/protocol/api_table.h>", "", "namespace moldau::protocol {", ""]
    lines += ["static constexpr ApiInfo apis[] = {"]
    for api in sorted(apis, key=lambda api: api.key):
        request, response = api.request, api.response
        values = [
            str(api.key),
            f'"{api.name}"',
            str(request.versions.low),
            str(request.versions.high),
            str(api.stable_version),
            first_flexible(request),
            first_flexible(response),
            on(api, "broker"),
            on(api, "controller"),
        ]
        lines += ["    {" + ", ".join(values) + "},"]
    lines += ["};", "", "std::span<const ApiInfo> all_apis() { return apis; }", ""]
    return "\n".join(lines + ["}  // namespace moldau::protocol", ""])


def declarations(apis):
    """Declares every request and response, for headers that only name them."""
    lines = [NOTICE, "#pragma once", "", "namespace moldau::protocol {"]
    lines += [f"struct {message.name};" for api in apis for message in (api.request, api.response)]
    return "\n".join([*lines, "}  // namespace moldau::protocol", ""])


def first_flexible(message):
    return "no_version" if message.flexible.is_empty() else str(message.flexible.low)


def on(api, listener):
    return "true" if listener in api.listeners else "false"
