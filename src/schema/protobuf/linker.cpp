#include "protobuf/linker.h"

#include "protobuf/builtin_imports.h"

namespace moldau::schema::protobuf {
namespace {

class BuildErrors final : public pb::DescriptorPool::ErrorCollector {
 public:
    void AddError(const std::string& file, const std::string& element, const pb::Message*, ErrorLocation location,
                  const std::string& message) override {
        if (location == OPTION_NAME && message.contains("\" unknown")) return;
        if (text.empty())
            text = element == file ? fmt::format("{:.500}", message) : fmt::format("{}: {:.500}", element, message);
    }

    std::string text;  ///< the first, besides unknown options
};

class Linker {
 public:
    explicit Linker(const Imports& imports) : imports_(imports) {}

    Result<LinkedFile> run(pb::FileDescriptorProto& file) {
        file.set_name("default");  // as in Confluent's registry
        MOLDAU_CHECK(prepare(file));
        BuildErrors errors;
        const pb::FileDescriptor* built = pool_->BuildFileCollectingErrors(file, &errors);
        if (built == nullptr && errors.text.empty()) {
            // Options are interpreted last, so all types are known.
            pool_->AllowUnknownDependencies();
            built = pool_->BuildFileCollectingErrors(file, &errors);
        }
        if (built == nullptr) return fail(Errc::invalid, errors.text);
        return LinkedFile{std::move(pool_), built};
    }

 private:
    /// Checks the limits, and builds the imports.
    Result<> prepare(const pb::FileDescriptorProto& file) {
        MOLDAU_CHECK(weight_.add(file));
        for (const std::string& path : file.dependency())
            if (pool_->FindFileByName(path) == nullptr) MOLDAU_CHECK(build_import(path));
        return {};
    }

    Result<pb::FileDescriptorProto> find_import(const std::string& path) const {
        const pb::FileDescriptor* known = pb::FileDescriptorProto::descriptor()->file();
        if (const auto reference = imports_.find(path); reference != imports_.end()) {
            known = reference->second;
        } else if (const std::optional<std::string> text = builtin_import(path)) {
            return read_source(*text);
        } else if (path != known->name()) {
            return fail(Errc::invalid,
                        fmt::format("the import \"{:.500}\" is unknown; register that file, and add a reference with "
                                    "this name",
                                    path));
        }
        pb::FileDescriptorProto file;
        known->CopyTo(&file);
        drop_unknown_options(file);
        return file;
    }

    Result<> build_import(const std::string& path) {
        if (!started_.insert(path).second) return fail(Errc::invalid, fmt::format("\"{}\" imports itself", path));
        MOLDAU_TRY(file, find_import(path));
        file.set_name(path);
        MOLDAU_CHECK(prepare(file));
        BuildErrors errors;
        if (pool_->BuildFileCollectingErrors(file, &errors) != nullptr) return {};
        return fail(Errc::invalid, fmt::format("in the import \"{}\": {}", path, errors.text));
    }

    const Imports& imports_;
    std::unique_ptr<pb::DescriptorPool> pool_ = std::make_unique<pb::DescriptorPool>();
    std::set<std::string> started_;
    Weight weight_;
};

}  // namespace

Result<LinkedFile> link(pb::FileDescriptorProto file, const Imports& imports) {
    return Linker(imports).run(file);
}

}  // namespace moldau::schema::protobuf
