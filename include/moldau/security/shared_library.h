#pragma once
// Loads a library at first use, so that nodes without OAuth, Kerberos or S3 neither need it nor wait for it.

#include <dlfcn.h>

#include <fmt/format.h>

#include <moldau/base/result.h>

namespace moldau::security {

/// The library stays loaded until the process ends.
class SharedLibrary {
 public:
    SharedLibrary(const char* file, const char* package)
        : file_(file), package_(package), handle_(::dlopen(file, RTLD_NOW | RTLD_LOCAL)) {}

    template <class Function>
    Function* find(const char* name) {
        void* symbol = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
        is_complete_ = is_complete_ && symbol != nullptr;
        return reinterpret_cast<Function*>(symbol);
    }

    /// Fails unless all functions were found.
    Result<> check() const {
        if (is_complete_) return {};
        return fail(Errc::unsupported, fmt::format("{} cannot be loaded; install the package {}", file_, package_));
    }

 private:
    const char* file_;
    const char* package_;
    void* handle_;
    bool is_complete_ = true;
};

}  // namespace moldau::security

/// Declares a member that points to the function `name` of the member `library`.
#define MOLDAU_IMPORT(member, name) \
    decltype(&::name) member = library.find<decltype(::name)>(#name)  // NOLINT(bugprone-macro-parentheses)
