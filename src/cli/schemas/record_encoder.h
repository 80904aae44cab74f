#pragma once
// Encodes the JSON of keys and values for `produce --schema`. Owned by the produce command.

#include "produce/lines.h"
#include "security/commands.h"

namespace moldau::cli {

class RecordEncoder {
 public:
    /// Fetches the schemas that `asked` names, if any. Blocks.
    static Outcome<RecordEncoder> load(const Produce& asked, const ConnectOptions& connect,
                                       const ClientSecurity* security);

    bool is_used() const { return key_.schema || value_.schema; }
    /// Replaces the JSON by views that are valid until the next call. Null stays null. Errc::invalid names the field.
    Result<> encode(LineRecord& record);

 private:
    struct Part {
        schema::SchemaPtr schema;  ///< null: the bytes stay as they are
        std::int32_t id = 0;
        std::string message;
        std::string bytes;

        Outcome<> load(RegistryClient& registry, const SchemaChoice& choice, const std::string& default_subject);
        Result<> encode(std::optional<ByteView>& data);
    };

    Part key_;
    Part value_;
};

}  // namespace moldau::cli
