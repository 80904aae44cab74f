#pragma once
// A schema that a client has sent for a subject: looks it up, checks its compatibility, or registers it. Pure. Valid
// until the store's next replay().

#include <functional>

#include "schemas.h"
#include "versions.h"

namespace moldau::registry {

class Submission {
 public:
    /// Reads and parses the request's body. The subject's config may turn `normalize` on.
    static Outcome<Submission> read(const Store& store, Schemas& schemas, std::string subject,
                                    const boost::json::object& body, bool normalize);

    /// Returns the newest version that has this schema, and the metadata and rules if the request has them. A version
    /// with the same text precedes one that is only equal once parsed, because a subject can have both.
    std::optional<Found> look_up(bool with_deleted) const;

    /// Rejects invalid defaults, except those that the subject already has in its latest version or in this schema.
    Outcome<> check_defaults() const;

    /// Returns the reasons why the subject's level forbids this schema after its live versions.
    std::vector<std::string> conflicts() const;
    std::vector<std::string> conflicts_with(const Found& older) const;

    /// Returns the definition as a response shows it.
    using Presenter = std::function<Outcome<Definition>(const StoredPtr&)>;
    /// `force` skips the check of compatibility.
    Outcome<Change> register_version(bool force, const Presenter& present) const;

 private:
    Submission(const Store& store, Schemas& schemas, std::string subject);

    Outcome<> resolve_references();
    /// `has_type`: the request names its format.
    Outcome<schema::SchemaPtr> parse(bool has_type) const;
    bool validates() const;
    std::optional<Found> find_newest(bool with_deleted, const std::function<bool(const StoredPtr&)>& is_same) const;
    /// Returns the definition with the metadata and rules that it inherits from the latest version and the config.
    Definition completed() const;
    std::optional<SchemaId> find_equal_id(const Definition& definition) const;
    /// Both return the version to store.
    Outcome<std::pair<std::int32_t, Version>> next_version(bool force) const;
    Outcome<std::pair<std::int32_t, Version>> imported_version() const;
    Outcome<std::int32_t> next_number() const;

    const Store& store_;
    Schemas& schemas_;
    std::string subject_;
    std::string context_;
    boost::json::object config_;
    bool normalize_ = false;
    Definition definition_;  ///< with the canonical text
    schema::SchemaPtr parsed_;
    std::uint64_t sent_words_ = 0;  ///< word_hash() of the text as it was sent
    bool has_metadata_ = false;
    bool has_rule_set_ = false;
    std::optional<SchemaId> id_;
    std::optional<std::int32_t> version_;
    bool must_be_latest_ = false;  ///< the request's version is -1
};

}  // namespace moldau::registry
