#include "assets.h"

#include <algorithm>

#include "asset_table.h"
#include "responses.h"

namespace moldau::console {
namespace {

std::string content_type_of(std::string_view path) {
    if (path.ends_with(".js")) return "text/javascript; charset=utf-8";
    if (path.ends_with(".css")) return "text/css; charset=utf-8";
    if (path.ends_with(".svg")) return "image/svg+xml";
    return "text/html; charset=utf-8";
}

}  // namespace

http::Response serve_asset(const http::Request& request) {
    const std::string_view path = request.path == "/" ? std::string_view("/index.html") : request.path;
    const std::span<const Asset> assets = embedded_assets();
    const auto asset = std::ranges::find_if(assets, [path](const Asset& each) { return each.path == path; });
    if (asset == assets.end() || (request.method != http::Method::get && request.method != http::Method::head))
        return error_response(404, "there is no such page; the console begins at /");
    const std::string tag = fmt::format("\"{}\"", asset->tag);
    http::Response response{.content_type = content_type_of(path),
                            .headers = {{"Cache-Control", "no-cache"}, {"ETag", tag}}};
    if (request.header("if-none-match") == tag) {
        response.status = 304;
    } else {
        response.body.assign(asset->begin, asset->end);
    }
    return response;
}

}  // namespace moldau::console
