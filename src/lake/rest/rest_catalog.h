#pragma once
// A catalog behind Iceberg's REST protocol. It fetches the catalog's configuration at the first call, and again after
// a rejection. It repeats no call that has failed, because its callers do. Thread-safe.

#include <vector>

#include "rest_client.h"

namespace moldau::lake {

class RestCatalog final : public Catalog {
 public:
    /// `local`: the files below a file: location of the settings; null if they have none.
    RestCatalog(const CatalogSettings& settings, const security::Host& host, objects::Exchange exchange,
                std::shared_ptr<Files> local);

    std::string name() const override;
    Result<LoadedTable> load(const std::string& table) override;
    Result<LoadedTable> create(const std::string& table, const std::string& request) override;
    Result<std::string> commit(const std::string& table, const std::string& request) override;
    void cancel() override { connections_->cancel(); }

 private:
    struct Configuration {
        HttpUrl namespaces;
        HttpUrl tables;  ///< of our namespace
        Properties defaults;
        Properties overrides;
    };
    using SharedConfiguration = std::shared_ptr<const Configuration>;

    Result<SharedConfiguration> configuration();
    Configuration parse_configuration(const boost::json::value& body) const;
    Result<RestReply> send(const RestCall& call);
    /// Returns a call whose response may hold credentials for the table's files.
    RestCall table_call(HttpUrl url, std::string_view body) const;
    Result<> create_namespace(const Configuration& configuration);
    /// `action`: such as "load the table". Requires: the reply is no success.
    Error rejection(const RestReply& reply, std::string_view action, std::string_view table);
    Result<std::string> metadata_in(const RestReply& reply) const;
    Result<LoadedTable> table_in(const RestReply& reply, const Configuration& configuration) const;

    const std::shared_ptr<Connections> connections_;
    const CatalogSettings& settings_;
    const std::shared_ptr<Files> local_;
    std::vector<std::string> levels_;  ///< of the namespace
    RestClient client_;
    runtime::Guarded<SharedConfiguration> configuration_;
};

}  // namespace moldau::lake
