#include "call.h"

#include <moldau/base/assert.h>
#include <moldau/net/remote_nodes.h>
#include <moldau/protocol/api_table.h>
#include <moldau/protocol/reader.h>

namespace moldau::api {
namespace {

/// A refusal repeats what the request names, in structures that are larger than the request's own.
constexpr std::size_t max_refused_array_bytes = 4 << 20;

}  // namespace

net::Response unreadable(std::string_view message_name, std::int16_t version, const protocol::Reader& reader) {
    return closing(fmt::format("its {} v{} cannot be read: {}", message_name, version, reader.error()));
}

protocol::Writer::Frame begin_response(protocol::Writer& writer, const net::Request& request) {
    const auto frame = writer.begin_frame();
    writer.integer(request.correlation_id);
    if (protocol::response_header_version(request.api_key, request.api_version) >= 1) writer.uvarint(0);  // no tags
    return frame;
}

net::Response end_response(protocol::Writer& writer, protocol::Writer::Frame frame, const net::Request& request,
                           std::vector<net::FileSlice> slices) {
    writer.end_frame(frame);
    if (writer.is_too_large()) {
        return closing(fmt::format("the answer to its {} v{} would have {} bytes, which no frame can hold",
                                   protocol::find_api(request.api_key)->name, request.api_version,
                                   writer.total_size_bytes()));
    }
    const std::vector<protocol::Writer::Splice>& splices = writer.splices();
    net::Response response;
    // The registry provokes errors to prove that its reads are current. They are no errors of clients.
    if (writer.first_error() != 0 && request.client_id != net::registry_client_id)
        response.error_code = writer.first_error();
    if (splices.empty()) {
        response.pieces.emplace_back(writer.take());
        return response;
    }
    response.pieces.reserve(2 * splices.size() + 1);
    const ByteView bytes = writer.view();
    std::size_t written = 0;
    for (const auto& splice : splices) {
        MOLDAU_ASSERT(splice.id < slices.size() && splice.size_bytes == slices[splice.id].size);
        response.pieces.emplace_back(Bytes(bytes.begin() + static_cast<std::ptrdiff_t>(written),
                                           bytes.begin() + static_cast<std::ptrdiff_t>(splice.position)));
        response.pieces.emplace_back(std::move(slices[splice.id]));
        written = splice.position;
    }
    if (written < bytes.size())
        response.pieces.emplace_back(Bytes(bytes.begin() + static_cast<std::ptrdiff_t>(written), bytes.end()));
    return response;
}

net::Response refuse(net::Request& request, const protocol::Refusal& refusal) {
    protocol::Reader body(request.body(), max_refused_array_bytes);
    protocol::Writer writer;
    const auto frame = begin_response(writer, request);
    if (!protocol::write_refusal({request.api_key, request.api_version, body}, refusal, writer))
        return closing(fmt::format("its {} v{} cannot be read: {}", protocol::find_api(request.api_key)->name,
                                   request.api_version, body.error()));
    return end_response(writer, frame, request, {});
}

}  // namespace moldau::api
