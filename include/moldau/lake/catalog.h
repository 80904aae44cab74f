#pragma once
// A catalog of Apache Iceberg tables in one namespace, and the files of its tables. Requests and metadata are the JSON
// of Iceberg's REST protocol. All calls wait for the network or the device, and any number of threads may make them.
//
// Errors: invalid or denied if a setting or a right is wrong; otherwise a later try may succeed. A message names cause
// and remedy in one line, and holds no secret.

#include <memory>
#include <string>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>

namespace moldau::lake {

/// Reaches files by their locations, such as s3://bucket/key or file:/path.
class Files {
 public:
    virtual ~Files() = default;

    /// Writes the whole file durably, or nothing.
    virtual Result<> put(const std::string& location, ByteView content) = 0;
    /// Errc::not_found if it is missing.
    virtual Result<Bytes> get(const std::string& location) = 0;
    /// Succeeds also if it is missing.
    virtual Result<> remove(const std::string& location) = 0;
};

struct LoadedTable {
    std::string metadata;          ///< a TableMetadata
    std::shared_ptr<Files> files;  ///< with the credentials for this table
};

class Catalog {
 public:
    virtual ~Catalog() = default;

    /// Names the catalog for people.
    virtual std::string name() const = 0;

    /// Errc::not_found only for a missing table or namespace.
    virtual Result<LoadedTable> load(const std::string& table) = 0;
    /// Takes a CreateTableRequest without a location. Creates the namespace if it is missing. Errc::exists if the table
    /// is there.
    virtual Result<LoadedTable> create(const std::string& table, const std::string& request) = 0;
    /// Takes a CommitTableRequest, and returns the new TableMetadata. Errc::exists if a requirement does not hold.
    /// After any other error the commit may have been applied, or may still be.
    virtual Result<std::string> commit(const std::string& table, const std::string& request) = 0;

    /// Lets the calls that wait for the network, and all later ones, fail soon with Errc::closed. Also those of its
    /// tables' files.
    virtual void cancel() {}
};

}  // namespace moldau::lake
