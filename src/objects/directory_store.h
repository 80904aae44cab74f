#pragma once
// Objects as files below a directory, as Aiven's FileSystemStorage keeps them.

#include <atomic>

#include <moldau/objects/store.h>
#include <moldau/runtime/disk.h>

namespace moldau::objects {

class DirectoryStore final : public Store {
 public:
    DirectoryStore(runtime::Disk& disk, std::string root) : disk_(disk), root_(std::move(root)) {}

    std::string name() const override { return "directory " + root_; }
    Result<> put(const std::string& key, const Content& content) override;
    Result<Bytes> get(const std::string& key, ByteRange range) override;
    Result<> copy(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& key) override;
    Result<> list(const std::string& prefix, const std::function<void(ObjectEntry)>& visit) override;
    Result<> list_temporary(const std::string& prefix,
                            const std::function<void(ObjectEntry, Timestamp)>& visit) override;
    /// Ends the listings, which may take long.
    void cancel() override { is_cancelled_ = true; }

 private:
    /// Fails if the root is missing, so that a lost mount looks neither empty nor writable.
    Result<> check_root();
    /// Fails also for a key that leads out of the root.
    Result<std::string> path_of(const std::string& key);
    Result<> write_file(const std::string& path, const Content& content);
    /// `folder`: empty, or a part of a key that ends with a slash.
    Result<> list_folder(const std::string& folder, const std::string& prefix,
                         const std::function<void(ObjectEntry, Timestamp)>& visit);

    runtime::Disk& disk_;
    std::string root_;
    std::atomic<bool> is_cancelled_ = false;
};

}  // namespace moldau::objects
