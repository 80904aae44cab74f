#include <moldau/client/net_connector.h>
#include <moldau/net/client.h>

namespace moldau::cli {

using runtime::Task;

namespace {

class NetConnection final : public Connection {
 public:
    NetConnection(std::unique_ptr<net::Client> client, bool has_login, Advisor advisor)
        : client_(std::move(client)), has_login_(has_login), advisor_(advisor) {}

    Task<Result<net::Answer>> call(Call call) override {
        if (call.answered) {
            Result<net::Answer> answer =
                co_await client_->call(call.api_key, call.api_version, call.body, call.deadline);
            // A secured listener closes at the first request, or at the first one after ApiVersions.
            if (!answer && answer.error().code == Errc::closed && responses_ < 2 && !has_login_)
                answer.error().message += advisor_(Cause::closed_without_login);
            if (answer) ++responses_;
            co_return answer;
        }
        MOLDAU_CO_CHECK(co_await client_->send(call.api_key, call.api_version, call.body, call.deadline));
        co_return net::Answer{};
    }
    void close() override { client_->close(); }

 private:
    std::unique_ptr<net::Client> client_;
    const bool has_login_;
    const Advisor advisor_;
    std::uint64_t responses_ = 0;
};

}  // namespace

Task<Result<std::shared_ptr<Connection>>> NetConnector::connect(runtime::Endpoint endpoint,
                                                                runtime::TimePoint deadline) {
    net::ClientOptions options{.client_id = client_id_, .credentials = credentials_};
    // The connector may be destroyed during the wait.
    const bool has_login = credentials_.login != nullptr;
    const Advisor advisor = advisor_;
    MOLDAU_CO_TRY(client,
                  co_await net::Client::connect(transport_, shard_, std::move(endpoint), std::move(options), deadline));
    co_return std::make_shared<NetConnection>(std::move(client), has_login, advisor);
}

}  // namespace moldau::cli
