// The sender's side of Envelope (KIP-590).

#include <moldau/base/ip_address.h>
#include <moldau/net/channel.h>
#include <moldau/protocol/messages/envelope.h>
#include <moldau/protocol/records/default_principal_data.h>

#include "frames.h"

namespace moldau::net {
namespace {

/// Writes what Apache Kafka's DefaultKafkaPrincipalBuilder reads, unless the client has groups.
Bytes encode_principal(const Origin& origin) {
    const std::size_t colon = origin.principal.find(':');
    protocol::DefaultPrincipalData data;
    data.type = origin.principal.substr(0, colon);
    data.name = origin.principal.substr(colon + 1);
    data.token_authenticated = origin.has_token_login;
    protocol::Writer writer;
    writer.integer(origin.groups.empty() ? std::int16_t{0} : principal_with_groups_version);
    data.encode(writer, 0);
    for (const std::string& group : origin.groups) {
        writer.integer(static_cast<std::uint16_t>(group.size()));
        writer.bytes(bytes_of(group));
    }
    return writer.take();
}

}  // namespace

runtime::Task<Result<Answer>> Channel::send_in_envelope(std::int16_t api_key, std::int16_t version, ByteView body,
                                                        const Origin& origin, runtime::TimePoint deadline) {
    using protocol::ErrorCode;
    const Bytes frame = encode_request(api_key, version, 0, origin.client_id, body);
    const IpAddress address = IpAddress::parse(origin.host).value_or(IpAddress());
    protocol::EnvelopeRequest envelope;
    envelope.request_data = protocol::Blob::borrow(ByteView(frame).subspan(sizeof(std::int32_t)));
    envelope.request_principal = protocol::Blob(encode_principal(origin));
    envelope.client_host_address = protocol::Blob::borrow(address.bytes());
    MOLDAU_CO_TRY(reply, co_await call(envelope, deadline));
    const ErrorCode error = reply.message.error_code;
    if (error == ErrorCode::not_controller) co_return fail(Errc::io, "it is not the active controller any more");
    if (error == ErrorCode::principal_deserialization_failure && !origin.groups.empty())
        co_return fail(Errc::denied, "the active controller runs Apache Kafka, and cannot check a user's groups");
    if (error != ErrorCode::none || !reply.message.response_data)
        co_return fail(Errc::unsupported,
                       fmt::format("the controller rejects requests that this broker forwards: {}", error));
    co_return skip_response_header(Buffer(reply.message.response_data->view()), api_key, version);
}

}  // namespace moldau::net
