#include "declared/new_passwords.h"

#include <moldau/declared/state_writer.h>
#include <moldau/posix/private_files.h>
#include <moldau/security/crypto.h>

namespace moldau::cli {

std::string generate_passwords(declared::ClusterState& wanted, const declared::ClusterState& present) {
    std::string secrets;
    if (!wanted.users || !present.users) return secrets;
    for (auto& [name, user] : *wanted.users) {
        const auto found = present.users->find(name);
        const bool exists = found != present.users->end() && !found->second.mechanisms.empty();
        if (exists || user.password || !user.has_generated_password) continue;
        user.password = security::random_text();
        secrets += declared::write_secret(name, user);
    }
    return secrets;
}

client::Outcome<> save_secrets(const std::string& path, const std::string& secrets) {
    // One append, so that parallel runs do not lose each other's passwords. The file may lack its last line end.
    if (const Result<> written = posix::append_secret(path, bytes_of("\n" + secrets)); !written)
        return std::unexpected(client::failure_of(written.error()));
    return {};
}

}  // namespace moldau::cli
