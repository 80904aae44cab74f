#include "declared/new_passwords.h"

#include <moldau/declared/declaration_reader.h>
#include <moldau/declared/state_writer.h>
#include <moldau/posix/private_files.h>
#include <moldau/security/crypto.h>

#include "input/encoding.h"

namespace moldau::cli {

std::string generate_passwords(declared::ClusterState& wanted, const declared::ClusterState& present) {
    std::string secrets;
    if (!wanted.users || !present.users) return secrets;
    for (auto& [name, user] : *wanted.users) {
        const auto found = present.users->find(name);
        const bool exists = found != present.users->end() && !found->second.mechanisms.empty();
        if (exists || user.password || !user.has_generated_password) continue;
        secrets += declared::write_secret(name, user.password.emplace(security::random_text()));
    }
    return secrets;
}

client::Outcome<> save_secrets(runtime::Disk& disk, const std::string& path, const std::string& secrets) {
    const Result<std::string> bytes = posix::read_small_file(path, declared::max_yaml_bytes);
    if (!bytes && bytes.error().code != Errc::not_found) return std::unexpected(client::failure_of(bytes.error()));
    Result<std::string> text = utf8_of(bytes.value_or(""));
    if (!text) return std::unexpected(client::failure_of(text.error()));
    if (!text->empty() && !text->ends_with('\n')) *text += '\n';
    *text += secrets;
    if (const Result<> written = posix::write_private(disk, path, bytes_of(*text)); !written)
        return std::unexpected(client::failure_of(written.error()));
    return {};
}

}  // namespace moldau::cli
