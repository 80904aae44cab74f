#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <krb5.h>
#include <vector>

#include <moldau/security/kerberos.h>
#include <moldau/security/shared_library.h>

namespace moldau::security {
namespace {

struct Gss {
    SharedLibrary library{"libgssapi_krb5.so.2", "libgssapi-krb5-2"};
    MOLDAU_IMPORT(import_name, gss_import_name);
    MOLDAU_IMPORT(display_name, gss_display_name);
    MOLDAU_IMPORT(display_status, gss_display_status);
    MOLDAU_IMPORT(acquire, gss_acquire_cred_from);
    MOLDAU_IMPORT(accept, gss_accept_sec_context);
    MOLDAU_IMPORT(initiate, gss_init_sec_context);
    MOLDAU_IMPORT(wrap, gss_wrap);
    MOLDAU_IMPORT(unwrap, gss_unwrap);
    MOLDAU_IMPORT(release_buffer, gss_release_buffer);
    MOLDAU_IMPORT(release_name, gss_release_name);
    MOLDAU_IMPORT(release_credential, gss_release_cred);
    MOLDAU_IMPORT(delete_context, gss_delete_sec_context);
    MOLDAU_IMPORT(open_krb5, krb5_init_context);
    MOLDAU_IMPORT(close_krb5, krb5_free_context);
    MOLDAU_IMPORT(get_realm, krb5_get_default_realm);
    MOLDAU_IMPORT(free_realm, krb5_free_default_realm);
};

const Gss& gss() {
    static const Gss functions;
    return functions;
}

gss_OID_desc object_id(std::string_view der) {
    return {static_cast<OM_uint32>(der.size()), const_cast<char*>(der.data())};
}

constexpr std::string_view kerberos_mechanism = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
constexpr std::string_view principal_name_type = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
constexpr std::string_view service_name_type = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";
/// The bit mask of security layers, and a buffer size of 0.
constexpr std::string_view no_security_layer{"\x01\0\0\0", 4};

template <class Handle>
struct GssHandle {
    GssHandle() = default;
    GssHandle(GssHandle&& other) noexcept : handle(std::exchange(other.handle, nullptr)) {}
    GssHandle& operator=(GssHandle&& other) noexcept {
        std::swap(handle, other.handle);
        return *this;
    }
    ~GssHandle() {
        OM_uint32 minor = 0;
        if (handle == nullptr) return;
        if constexpr (std::is_same_v<Handle, gss_name_t>) gss().release_name(&minor, &handle);
        if constexpr (std::is_same_v<Handle, gss_cred_id_t>) gss().release_credential(&minor, &handle);
        if constexpr (std::is_same_v<Handle, gss_ctx_id_t>) gss().delete_context(&minor, &handle, nullptr);
    }

    Handle handle = nullptr;
};
using GssName = GssHandle<gss_name_t>;
using GssCredential = GssHandle<gss_cred_id_t>;
using GssContext = GssHandle<gss_ctx_id_t>;

gss_buffer_desc borrow_buffer(std::string_view bytes) {
    return {bytes.size(), const_cast<char*>(bytes.data())};
}

std::string take_buffer(gss_buffer_desc& buffer) {
    std::string bytes = buffer.length == 0 ? "" : std::string(static_cast<const char*>(buffer.value), buffer.length);
    OM_uint32 minor = 0;
    gss().release_buffer(&minor, &buffer);
    return bytes;
}

std::unexpected<Error> gss_failure(OM_uint32 major, OM_uint32 minor) {
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    gss_buffer_desc text{};
    gss().display_status(&ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, nullptr,
                         &more, &text);
    std::string message = take_buffer(text);
    std::erase(message, '\0');
    return fail(Errc::invalid, "Kerberos: " + message);
}

/// Returns no name for an empty text.
Result<GssName> import_name(std::string_view text, std::string_view type) {
    GssName name;
    if (text.empty()) return name;
    OM_uint32 minor = 0;
    gss_buffer_desc buffer = borrow_buffer(text);
    gss_OID_desc oid = object_id(type);
    const OM_uint32 major = gss().import_name(&minor, &buffer, &oid, &name.handle);
    if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
    return name;
}

Result<GssCredential> acquire_credential(const KerberosAccount& account, gss_cred_usage_t usage) {
    MOLDAU_TRY(name, import_name(account.principal, principal_name_type));
    const bool is_client = usage == GSS_C_INITIATE;
    // Tickets that come from a keytab stay in this process. The library renews them.
    const std::string cache = account.keytab.empty() ? account.ticket_cache : "MEMORY:moldau-" + account.principal;
    std::vector<gss_key_value_element_desc> elements;
    if (!account.keytab.empty()) elements.push_back({is_client ? "client_keytab" : "keytab", account.keytab.c_str()});
    if (is_client && !cache.empty()) elements.push_back({"ccache", cache.c_str()});
    const gss_key_value_set_desc store{static_cast<OM_uint32>(elements.size()), elements.data()};
    gss_OID_desc mechanism = object_id(kerberos_mechanism);
    gss_OID_set_desc mechanisms{1, &mechanism};
    GssCredential credential;
    OM_uint32 minor = 0;
    const OM_uint32 major = gss().acquire(&minor, name.handle, GSS_C_INDEFINITE, &mechanisms, usage,
                                          elements.empty() ? nullptr : &store, &credential.handle, nullptr, nullptr);
    if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
    return credential;
}

Result<std::string> wrap_no_layer(const GssContext& context) {
    OM_uint32 minor = 0;
    gss_buffer_desc input = borrow_buffer(no_security_layer);
    gss_buffer_desc output{};
    const OM_uint32 major = gss().wrap(&minor, context.handle, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &output);
    if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
    return take_buffer(output);
}

/// Checks that the peer does without a security layer. As in Kafka, an authorization id after it is ignored.
Result<> unwrap_no_layer(const GssContext& context, std::string_view message) {
    OM_uint32 minor = 0;
    gss_buffer_desc input = borrow_buffer(message);
    gss_buffer_desc output{};
    const OM_uint32 major = gss().unwrap(&minor, context.handle, &input, &output, nullptr, nullptr);
    const std::string layers = take_buffer(output);
    if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
    if (layers.size() >= no_security_layer.size() && (layers[0] & no_security_layer[0]) != 0) return {};
    return fail(Errc::invalid, "the peer demands a security layer of Kerberos; use TLS instead");
}

std::string default_realm() {
    krb5_context context = nullptr;
    if (gss().open_krb5(&context) != 0) return {};
    char* name = nullptr;
    std::string realm = gss().get_realm(context, &name) == 0 ? name : "";
    gss().free_realm(context, name);
    gss().close_krb5(context);
    return realm;
}

class KerberosServer final : public ServerMechanism {
 public:
    KerberosServer(GssCredential credential, NameRules rules)
        : credential_(std::move(credential)), rules_(std::move(rules)) {}

    std::unique_ptr<ServerExchange> begin(ScramLookup /*lookup*/) override { return std::make_unique<Check>(*this); }

 private:
    class Check final : public ServerExchange {
     public:
        explicit Check(const KerberosServer& server) : server_(server) {}
        bool may_block(std::string_view /*message*/) const override { return true; }

        Result<ServerStep> evaluate(std::string_view message) override {
            if (!is_established_) {
                MOLDAU_TRY(token, accept(message));
                if (!is_established_ || !token.empty()) return ServerStep{std::move(token)};
            }
            if (!std::exchange(has_offered_layers_, true)) {
                MOLDAU_TRY(offer, wrap_no_layer(context_));
                return ServerStep{std::move(offer)};
            }
            MOLDAU_CHECK(unwrap_no_layer(context_, message));
            MOLDAU_TRY(name, map_kerberos_name(server_.rules_, user_, server_.realm_));
            return ServerStep{.challenge = {}, .identity = Identity{"User:" + name}};
        }

     private:
        Result<std::string> accept(std::string_view message) {
            OM_uint32 minor = 0;
            gss_buffer_desc input = borrow_buffer(message);
            gss_buffer_desc output{};
            GssName client;
            const OM_uint32 major = gss().accept(&minor, &context_.handle, server_.credential_.handle, &input, nullptr,
                                                 &client.handle, nullptr, &output, nullptr, nullptr, nullptr);
            std::string token = take_buffer(output);
            if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
            is_established_ = (major & GSS_S_CONTINUE_NEEDED) == 0;
            if (is_established_ && gss().display_name(&minor, client.handle, &output, nullptr) == GSS_S_COMPLETE)
                user_ = take_buffer(output);
            return token;
        }

        const KerberosServer& server_;
        GssContext context_;
        bool is_established_ = false;
        bool has_offered_layers_ = false;
    };

    const GssCredential credential_;
    const NameRules rules_;
    const std::string realm_ = default_realm();
};

class KerberosLogin final : public ClientExchange {
 public:
    KerberosLogin(const KerberosAccount& account, std::string target) : account_(account), target_(std::move(target)) {}

    Result<std::optional<std::string>> respond(std::string_view challenge) override {
        if (!is_established_) return initiate(challenge);
        if (std::exchange(has_chosen_layer_, true)) return std::nullopt;
        MOLDAU_CHECK(unwrap_no_layer(context_, challenge));
        return wrap_no_layer(context_);
    }

 private:
    Result<std::string> initiate(std::string_view challenge) {
        if (credential_.handle == nullptr) {
            MOLDAU_TRY(credential, acquire_credential(account_, GSS_C_INITIATE));
            credential_ = std::move(credential);
        }
        MOLDAU_TRY(target, import_name(target_, service_name_type));
        OM_uint32 minor = 0;
        gss_OID_desc mechanism = object_id(kerberos_mechanism);
        gss_buffer_desc input = borrow_buffer(challenge);
        gss_buffer_desc output{};
        const OM_uint32 major = gss().initiate(&minor, credential_.handle, &context_.handle, target.handle, &mechanism,
                                               GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0, nullptr,
                                               &input, nullptr, &output, nullptr, nullptr);
        std::string token = take_buffer(output);
        if (GSS_ERROR(major) != 0) return gss_failure(major, minor);
        is_established_ = (major & GSS_S_CONTINUE_NEEDED) == 0;
        return token;
    }

    const KerberosAccount& account_;
    const std::string target_;
    GssCredential credential_;
    GssContext context_;
    bool is_established_ = false;
    bool has_chosen_layer_ = false;
};

class KerberosClient final : public ClientMechanism {
 public:
    KerberosClient(KerberosAccount account, std::string service)
        : account_(std::move(account)), service_(std::move(service)) {}

    std::string_view name() const override { return "GSSAPI"; }
    std::unique_ptr<ClientExchange> begin(const std::string& host) override {
        return std::make_unique<KerberosLogin>(account_, service_ + "@" + host);
    }

 private:
    const KerberosAccount account_;
    const std::string service_;
};

}  // namespace

Result<std::shared_ptr<ServerMechanism>> kerberos_server(const KerberosAccount& account, NameRules rules) {
    MOLDAU_CHECK(gss().library.check());
    MOLDAU_TRY(credential, acquire_credential(account, GSS_C_ACCEPT));
    return std::make_shared<KerberosServer>(std::move(credential), std::move(rules));
}

Result<std::shared_ptr<ClientMechanism>> kerberos_client(KerberosAccount account, std::string service) {
    MOLDAU_CHECK(gss().library.check());
    return std::make_shared<KerberosClient>(std::move(account), std::move(service));
}

}  // namespace moldau::security
