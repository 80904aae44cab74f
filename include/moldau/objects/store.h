#pragma once
// A store of objects: a bucket of S3 or a directory. All calls wait for the network or the device, and any number of
// threads may make them at once.
//
// Errors: not_found only for a missing object; invalid if a setting or a right is wrong; otherwise a later try may
// succeed. A message names cause and remedy in one line, and holds no secret.

#include <cstdint>
#include <functional>
#include <string>

#include <moldau/base/bytes.h>
#include <moldau/base/content.h>
#include <moldau/base/ids.h>
#include <moldau/base/result.h>

namespace moldau::objects {

struct ObjectEntry {
    std::string key;
    std::uint64_t size_bytes = 0;
    friend auto operator<=>(const ObjectEntry&, const ObjectEntry&) = default;
};

struct ByteRange {
    std::uint64_t position = 0;
    std::size_t size_bytes = 0;
};

using moldau::Content;

class Store {
 public:
    virtual ~Store() = default;

    /// Names the store for people.
    virtual std::string name() const = 0;

    /// Writes the whole object durably, or nothing.
    virtual Result<> put(const std::string& key, const Content& content) = 0;
    /// The same for an object that may be removed within a day. Colder storage classes charge for at least a month.
    virtual Result<> put_short_lived(const std::string& key, const Content& content) { return put(key, content); }
    /// Returns fewer bytes only where the object ends. Requires: the range is not empty.
    virtual Result<Bytes> get(const std::string& key, ByteRange range) = 0;
    virtual Result<> copy(const std::string& from, const std::string& to) = 0;
    /// Succeeds also if there is no such object.
    virtual Result<> remove(const std::string& key) = 0;
    /// Calls `visit` for each object whose key begins with `prefix`, in any order.
    virtual Result<> list(const std::string& prefix, const std::function<void(ObjectEntry)>& visit) = 0;
    /// The same for the files of writes that have not ended, with the time of their last change. remove() takes them.
    virtual Result<> list_temporary(const std::string& /*prefix*/,
                                    const std::function<void(ObjectEntry, Timestamp)>& /*visit*/) {
        return {};
    }

    /// Returns the cause and the remedy of a fault that will make calls fail, or an empty text. Does not wait.
    virtual std::string problem() const { return {}; }

    /// Lets the calls that wait for the network, and all later ones, fail soon with Errc::closed.
    virtual void cancel() {}
};

}  // namespace moldau::objects
