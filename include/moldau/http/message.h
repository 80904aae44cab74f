#pragma once
// Requests and responses as handlers see them, and the parts of a URL.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/text.h>
#include <moldau/runtime/transport.h>

namespace moldau::http {

enum class Method : std::uint8_t { get, head, post, put, patch, remove, options, other };

/// Returns the name on the wire, such as "DELETE".
std::string_view name_of(Method method);

/// Names with values, in the order of the message.
using Fields = std::vector<std::pair<std::string, std::string>>;

/// Returns the first value of `name`.
std::optional<std::string_view> find_field(const Fields& fields, std::string_view name);

/// The sender of a request.
struct Caller {
    runtime::Endpoint address{};
    std::optional<std::string> subject{};  ///< of its verified certificate
    std::string authorization{};           ///< the header's value
    bool has_tls = false;
};

struct Request {
    Method method = Method::get;
    std::string path{};   ///< not decoded, without the query
    Fields query{};       ///< decoded
    Fields headers{};     ///< with names in lower case
    Fields parameters{};  ///< the decoded segments that the route's pattern names
    std::string body{};
    Caller caller{};

    /// Sets `path` and `query` from a text such as "/subjects?deleted=true".
    void set_target(std::string_view target);

    /// Requires: `name` is in lower case.
    std::optional<std::string_view> header(std::string_view name) const { return find_field(headers, name); }
    std::optional<std::string_view> argument(std::string_view name) const { return find_field(query, name); }
    /// Returns an empty text if the pattern has no such parameter.
    std::string_view parameter(std::string_view name) const { return find_field(parameters, name).value_or(""); }
    std::optional<std::string_view> cookie(std::string_view name) const;
};

/// A body that is produced while it is sent, such as a live tail. The server destroys it after the last piece, when the
/// client has left, or when the server stops; never while next() runs.
class BodyStream {
 public:
    virtual ~BodyStream() = default;
    /// Appends the next piece, which is sent at once; returns false after the last one. Called when the socket has
    /// taken the previous piece. Must return within about a second, if need be with an empty piece, because the server
    /// notices a departed client and its own stop only between pieces.
    virtual runtime::Task<bool> next(std::string& out) = 0;
};

struct Response {
    unsigned status = 200;
    std::string body{};
    std::string content_type = "text/plain; charset=utf-8";
    /// Appends more of the body without waiting; returns false after the last piece. Null: `body` is all. Called when
    /// the client has taken most of the earlier pieces.
    std::move_only_function<bool(std::string& out)> next_piece = nullptr;
    Fields headers{};                      ///< the server replaces control characters in them with spaces
    std::unique_ptr<BodyStream> stream{};  ///< follows `body`; excludes `next_piece`
};

/// Matches a path against a pattern such as "/subjects/{subject}/versions" and returns the decoded parameters. The path
/// is split before it is decoded, so a parameter may contain %2F. A parameter is never empty. One slash at the end of
/// the path is ignored.
std::optional<Fields> match_path(std::string_view pattern, std::string_view path);

/// Adds the status 401 and the header that asks for Basic authentication.
Response ask_for_login(Response response);

}  // namespace moldau::http
