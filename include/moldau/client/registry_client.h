#pragma once
// A client of a schema registry with Confluent's REST API. Its calls block, and one thread uses it at a time.

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <moldau/client/failure.h>
#include <moldau/schema/schema.h>

namespace moldau::client {

struct RegistryResponse {
    int status = 0;
    std::string body;
};

/// Sends a request. `target` is a path with its query; `json` may be empty. Fails only if there is no response.
using RegistryTransport = std::function<Outcome<RegistryResponse>(std::string_view method, const std::string& target,
                                                                  const std::string& json)>;

struct SchemaReference {
    std::string name;
    std::string subject;
    std::int32_t version = 0;
};

struct SchemaText {
    schema::Format format = schema::Format::avro;
    std::string text{};
    std::vector<SchemaReference> references{};
};

struct SchemaVersion {
    std::string subject{};  ///< empty, and `version` is 0, if the schema was found by its id
    std::int32_t version = 0;
    std::int32_t id = 0;
    SchemaText schema{};
    bool has_contract = false;  ///< metadata or rules, which `schema` lacks
};

/// The parts of a config that decide whether a schema is accepted.
struct RegistryConfig {
    std::string level{};  ///< such as "BACKWARD"
    schema::Policy policy = schema::Policy::strict;
    bool validates = true;    ///< names and defaults
    bool has_groups = false;  ///< only versions with equal metadata are compared
};

/// The cluster that a registry keeps its schemas in. A part is empty if the registry does not name it.
struct RegistryIdentity {
    std::string cluster_id{};
    std::string topic_id{};
};

inline constexpr std::int32_t latest_version = -1;

// These three are also for callers that cannot block and send the requests themselves.

std::string version_path(std::string_view subject, std::int32_t version);
/// Returns the target whose response schema::context_of_topic() reads.
std::string topic_subjects_target(std::string_view topic);
/// Reads the body of a successful response. `context`: a subject in the context of the schema.
Outcome<SchemaVersion> read_schema_version(std::string_view body, std::string_view context,
                                           Advisor advisor = no_advice);

/// Failures have the registry's message: FailureKind::not_found for 404, FailureKind::denied for 401 and 403.
class RegistryClient {
 public:
    explicit RegistryClient(RegistryTransport transport, Advisor advisor = no_advice)
        : transport_(std::move(transport)), advisor_(advisor) {}

    /// Sends a request that needs no rights.
    Outcome<> check_login();
    Outcome<RegistryIdentity> identity();
    /// Returns the prefix of the context that has the topic's subjects; "" for the default one.
    Outcome<std::string> find_context(std::string_view topic);
    /// Returns the live versions of the subjects that begin with `prefix`, sorted.
    Outcome<std::vector<SchemaVersion>> list(std::string_view prefix, bool is_latest_only);
    Outcome<SchemaVersion> get(std::string_view subject, std::int32_t version);
    /// `subject` selects the context; it may be empty.
    Outcome<SchemaVersion> get(const schema::SchemaId& id, std::string_view subject);
    /// Returns the version that has the schema, which may have existed before.
    /// `force` skips the check of compatibility.
    Outcome<SchemaVersion> add(std::string_view subject, const SchemaText& schema, bool normalize, bool force = false);
    /// Returns the version that has the schema.
    Outcome<SchemaVersion> look_up(std::string_view subject, const SchemaText& schema, bool normalize = false);
    /// Returns the reasons why add() would reject the schema as incompatible.
    Outcome<std::vector<std::string>> check(std::string_view subject, const SchemaText& schema, bool normalize);
    /// Deletes one version, or all. Returns their numbers. A permanent delete includes the soft one.
    Outcome<std::vector<std::int32_t>> remove(std::string_view subject, std::optional<std::int32_t> version,
                                              bool is_permanent);
    /// Makes new ids begin after `id`. Only Moldau's registry offers this.
    Outcome<> set_highest_id(std::int32_t id);

    /// In these three, the empty subject stands for the whole registry.
    Outcome<RegistryConfig> config_in_force(std::string_view subject);
    /// Returns `nullopt` if the subject inherits its level of compatibility.
    Outcome<std::optional<std::string>> own_level(std::string_view subject);
    Outcome<> set_level(std::string_view subject, const std::optional<std::string>& level);

    /// Fetches the references too. FailureKind::invalid if this program cannot parse the schema.
    Outcome<schema::SchemaPtr> parse(const SchemaText& schema);

 private:
    /// Returns the body of a successful response.
    Outcome<std::string> call(std::string_view method, const std::string& target, const std::string& json = {});

    RegistryTransport transport_;
    Advisor advisor_;
};

}  // namespace moldau::client
