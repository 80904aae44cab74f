#include <set>

#include <fmt/format.h>

#include <moldau/base/http_url.h>
#include <moldau/base/nearest.h>
#include <moldau/http/message.h>
#include <moldau/objects/settings.h>

#include "directory_store.h"
#include "s3_store.h"

namespace moldau::objects {
namespace {

constexpr std::string_view plugin_class = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
constexpr std::string_view metadata_manager_class =
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";
constexpr std::string_view directory_class = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";
constexpr std::string_view s3_class = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";

class SettingsReader {
 public:
    SettingsReader(const Properties& file, const security::Host& host)
        : file_(file), host_(host), prefix_(text("remote.log.storage.manager.impl.prefix")) {
        if (prefix_.empty()) prefix_ = "rsm.config.";
    }

    Result<StoreSettings> read() const {
        MOLDAU_TRY(settings, read_backend());
        settings.warnings = describe_unread();
        return settings;
    }

 private:
    /// The values are not shown, because they may be secrets.
    std::vector<std::string> describe_unread() const {
        std::vector<std::string> warnings;
        for (const auto& [key, value] : file_) {
            if (!key.starts_with(prefix_) || read_keys_.contains(key) || value.empty()) continue;
            const std::optional<std::string_view> meant = find_meant(key);
            warnings.push_back(fmt::format("{} has no effect; {}", key,
                                           meant ? fmt::format("did you mean {}{}?", prefix_, *meant)
                                                 : "docs/operating/tiering.md lists the settings that Moldau applies"));
        }
        return warnings;
    }

    /// Returns an unset setting, without the prefix, of which `key` may be a misspelling.
    std::optional<std::string_view> find_meant(std::string_view key) const {
        // The plugin's names resemble each other, so only those of about the same length count.
        std::vector<std::string_view> candidates;
        for (const std::string_view known : read_keys_)
            if (known.starts_with(prefix_) && !file_.contains(known) &&
                std::abs(std::ssize(known) - std::ssize(key)) < 2)
                candidates.push_back(known.substr(prefix_.size()));
        return nearest_name(candidates, lower_case(key.substr(prefix_.size())));
    }

    Result<StoreSettings> read_backend() const {
        MOLDAU_CHECK(check_format());
        const std::string backend_key = prefix_ + "storage.backend.class";
        MOLDAU_TRY(backend, required(backend_key, "it names the kind of store, see docs/operating/tiering.md"));
        const std::string key_prefix = text(prefix_ + "key.prefix");
        if (backend == directory_class) {
            MOLDAU_TRY(root, required(prefix_ + "storage.root", "it names the directory of the objects"));
            return StoreSettings{DirectorySettings{std::move(root)}, key_prefix};
        }
        if (backend == s3_class) {
            MOLDAU_TRY(s3, read_s3());
            return StoreSettings{std::move(s3), key_prefix};
        }
        if (backend.ends_with(".AzureBlobStorage"))
            return fail(Errc::unsupported, backend_key + ": Azure Blob Storage is not supported");
        if (backend.ends_with(".GcsStorage"))
            return fail(Errc::unsupported,
                        fmt::format("{}: use Google Cloud Storage by its S3 interface, with {} and an HMAC key",
                                    backend_key, s3_class));
        return fail(Errc::invalid,
                    fmt::format("{}={}: it must be {} or {}", backend_key, backend, s3_class, directory_class));
    }

    /// Counts the setting as applied, so read only those that take effect.
    std::string text(const std::string& key) const {
        read_keys_.insert(key);
        const auto found = file_.find(key);
        return found == file_.end() ? "" : found->second;
    }

    Result<std::string> required(const std::string& key, std::string_view purpose) const {
        if (text(key).empty()) return fail(Errc::invalid, fmt::format("{} is missing; {}", key, purpose));
        return text(key);
    }

    Result<bool> flag(const std::string& key, bool otherwise) const {
        const std::string value = lower_case(text(key));
        if (value.empty()) return otherwise;
        if (value == "true" || value == "false") return value == "true";
        return fail(Errc::invalid, fmt::format("{}={}: it must be true or false", key, text(key)));
    }

    Result<> check_format() const {
        const std::string manager_key = "remote.log.storage.manager.class.name";
        if (const std::string manager = text(manager_key); !manager.empty() && manager != plugin_class)
            return fail(Errc::unsupported,
                        fmt::format("{}={}: Moldau knows only the objects of {}", manager_key, manager, plugin_class));
        const std::string keeper_key = "remote.log.metadata.manager.class.name";
        if (const std::string keeper = text(keeper_key); !keeper.empty() && keeper != metadata_manager_class)
            return fail(Errc::unsupported, fmt::format("{}={}: Moldau knows only the metadata of {}", keeper_key,
                                                       keeper, metadata_manager_class));
        for (const char* feature : {"compression", "encryption"}) {
            const std::string key = fmt::format("{}{}.enabled", prefix_, feature);
            MOLDAU_TRY(is_enabled, flag(key, false));
            if (is_enabled)
                return fail(Errc::unsupported,
                            fmt::format("{}=true: Moldau does not support the plugin's {}", key, feature));
        }
        if (lower_case(text(prefix_ + "segment.format")) == "iceberg")
            return fail(Errc::unsupported, prefix_ + "segment.format: Moldau does not support the Iceberg format");
        return {};
    }

    Result<std::string> read_region() const {
        const std::string key = prefix_ + "storage.s3.region";
        std::string region = text(key);
        for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
            if (region.empty()) region = host_.variable(name).value_or("");
        if (region.empty())
            return fail(Errc::invalid, key + " is missing; most servers without regions take us-east-1");
        if (!is_plain_name(region, "-_")) return fail(Errc::invalid, fmt::format("{}: '{}' is no region", key, region));
        return region;
    }

    /// The value is not shown, because it may hold a password.
    Result<std::string> read_endpoint(const std::string& region) const {
        const std::string key = prefix_ + "storage.s3.endpoint.url";
        if (text(key).empty()) return amazon_endpoint("s3", region);
        const std::optional<HttpUrl> url = parse_http_url(text(key));
        if (!url || !url->path.empty())
            return fail(Errc::invalid,
                        key + " must be http://HOST[:PORT] or https://HOST[:PORT], without a path or a user");
        return url->origin;
    }

    Result<S3Settings> read_s3() const {
        const std::string storage = prefix_ + "storage.";
        MOLDAU_TRY(bucket, required(storage + "s3.bucket.name", "it names the bucket"));
        if (!is_plain_name(bucket, "-_."))
            return fail(Errc::invalid,
                        fmt::format("{}s3.bucket.name={}: it must be the bare name; a path belongs in {}key.prefix",
                                    storage, bucket, prefix_));
        MOLDAU_TRY(region, read_region());
        MOLDAU_TRY(endpoint, read_endpoint(region));
        MOLDAU_TRY(is_path_style, flag(storage + "s3.path.style.access.enabled", false));
        MOLDAU_TRY(uses_instance_role, flag("moldau.remote.instance.role", false));
        MOLDAU_TRY(checks_certificate, flag(storage + "aws.certificate.check.enabled", true));
        if (!checks_certificate)
            return fail(Errc::unsupported, storage +
                                               "aws.certificate.check.enabled=false: Moldau always checks it; "
                                               "remove the setting, and name the authority's file in AWS_CA_BUNDLE");
        is_path_style = is_path_style || needs_path_style(bucket, endpoint);
        S3Settings settings{.bucket = std::move(bucket),
                            .region = std::move(region),
                            .endpoint = std::move(endpoint),
                            .is_path_style = is_path_style,
                            .uses_instance_role = uses_instance_role};
        MOLDAU_CHECK(read_credentials(storage, settings));
        MOLDAU_CHECK(read_storage_class(storage + "s3.storage.class", settings));
        MOLDAU_CHECK(read_encryption(storage, settings));
        return settings;
    }

    Result<> read_credentials(const std::string& storage, S3Settings& settings) const {
        settings.access_key_id = text(storage + "aws.access.key.id");
        settings.secret_access_key = text(storage + "aws.secret.access.key");
        if (settings.access_key_id.empty() != settings.secret_access_key.empty())
            return fail(Errc::invalid,
                        fmt::format("set both {0}aws.access.key.id and {0}aws.secret.access.key, or neither", storage));
        if (settings.access_key_id.empty()) {
            settings.credentials_file = text(storage + "aws.credentials.file");
        } else {
            settings.session_token = text(storage + "aws.session.token");
        }
        return {};
    }

    /// Other servers than Amazon's have classes of their own, so the server judges the name.
    Result<> read_storage_class(const std::string& key, S3Settings& settings) const {
        settings.storage_class = text(key);
        if (!is_plain_name(settings.storage_class, "-_"))
            return fail(Errc::invalid, fmt::format("{}={}: it must be a name such as STANDARD_IA", key, text(key)));
        const std::string name = lower_case(settings.storage_class);
        if (name == "glacier" || name == "deep_archive")
            return fail(
                Errc::unsupported,
                fmt::format("{}={}: objects of this class cannot be read at once; use GLACIER_IR or STANDARD_IA", key,
                            text(key)));
        return {};
    }

    /// These two settings are Moldau's own.
    Result<> read_encryption(const std::string& storage, S3Settings& settings) const {
        const std::string algorithm_key = storage + "s3.sse.algorithm";
        const std::string id_key = storage + "s3.sse.kms.key.id";
        settings.kms_key_id = text(id_key);
        settings.encryption = text(algorithm_key);
        if (settings.encryption.empty() && !settings.kms_key_id.empty()) settings.encryption = "aws:kms";
        const bool uses_kms = settings.encryption == "aws:kms" || settings.encryption == "aws:kms:dsse";
        if (!uses_kms && !settings.encryption.empty() && settings.encryption != "AES256")
            return fail(Errc::invalid, fmt::format("{}={}: it must be AES256, aws:kms or aws:kms:dsse", algorithm_key,
                                                   settings.encryption));
        if (!uses_kms && !settings.kms_key_id.empty())
            return fail(Errc::invalid, fmt::format("{} needs {}=aws:kms", id_key, algorithm_key));
        if (!is_plain_name(settings.kms_key_id, "-_:/"))
            return fail(Errc::invalid, id_key + " must be the id, the ARN or the alias of a key");
        return {};
    }

    const Properties& file_;
    const security::Host& host_;
    mutable std::set<std::string> read_keys_;
    std::string prefix_;
};

}  // namespace

Result<StoreSettings> read_store_settings(const Properties& file, const security::Host& host) {
    return SettingsReader(file, host).read();
}

Result<std::unique_ptr<Store>> open_store(const StoreSettings& settings, runtime::Disk& disk,
                                          const security::Host& host) {
    if (const auto* directory = std::get_if<DirectorySettings>(&settings.backend))
        return std::make_unique<DirectoryStore>(disk, directory->root);
    MOLDAU_TRY(exchange, make_exchange(host.variable("AWS_CA_BUNDLE").value_or("")));
    return open_bucket(std::get<S3Settings>(settings.backend), host, exchange);
}

std::unique_ptr<Store> open_bucket(const S3Settings& settings, const security::Host& host, const Exchange& exchange) {
    return std::make_unique<S3Store>(settings, host, exchange);
}

bool needs_path_style(std::string_view bucket, std::string_view endpoint) {
    // The rule of Amazon's clients.
    const std::string_view host = endpoint.substr(endpoint.find("://") + 3);
    const bool is_address = host.starts_with('[') || host.find_first_not_of("0123456789.:") == std::string_view::npos;
    return is_address || !is_plain_name(bucket, "-") || bucket != lower_case(bucket);
}

}  // namespace moldau::objects
