#pragma once
// Keeps an OAuth token, and renews it before it expires. Thread-safe; a call may wait for the provider.

#include <string>
#include <string_view>

#include <moldau/base/function_ref.h>
#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/runtime/guarded.h>

namespace moldau::security {

class TokenCache {
 public:
    struct Token {
        std::string text{};
        Timestamp renew_at{0};
        Timestamp expires_at{0};
    };

    /// Calls `obtain` once the token is due, or if it equals `rejected`. If that fails, a valid token stays in use.
    Result<std::string> get(FunctionRef<Timestamp()> now, FunctionRef<Result<Token>()> obtain,
                            std::string_view rejected = {}) {
        const Token known = token_.with([](const Token& token) { return token; });
        const bool is_usable = !known.text.empty() && known.text != rejected;
        if (is_usable && now() < known.renew_at) return known.text;
        Result<Token> fresh = obtain();
        if (fresh) {
            token_.with([&fresh](Token& token) { token = *fresh; });
            return fresh->text;
        }
        if (is_usable && now() < known.expires_at) return known.text;
        return std::unexpected(std::move(fresh).error());
    }

 private:
    runtime::Guarded<Token> token_;
};

}  // namespace moldau::security
