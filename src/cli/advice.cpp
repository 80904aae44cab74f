#include "advice.h"

namespace moldau::cli {

std::string flag_advice(Cause cause) {
    switch (cause) {
        case Cause::no_bootstrap:
            return ": --bootstrap host:port";
        case Cause::bootstrap_unreachable:
            return "; is a broker running there? --bootstrap host:port names another, and so does MOLDAU_BOOTSTRAP";
        case Cause::controller_listener:
            return "; --bootstrap must name a broker's";
        case Cause::closed_without_login:
            return "; if the listener needs TLS or a login, --command-config names the settings";
        case Cause::topic_exists:
            return "; --if-not-exists accepts that";
        case Cause::invalid_replication_factor:
            return "; a partition cannot have more replicas than there are brokers: --replication-factor";
        case Cause::batch_too_large:
            return "; raise max.message.bytes by 'moldau config alter --topic', or send smaller records or batches "
                   "(--batch-size)";
        case Cause::offset_beyond_end:
            return "; --offset latest begins at the end";
        case Cause::offset_beyond_end_in_one_of_several:
            return "; --offset latest begins at the end, and --partition reads only those that are named";
        case Cause::no_offset_to_shift:
            return " that --shift-by could shift";
        case Cause::producer_fenced:
            return " (--transaction-timeout)";
        case Cause::invalid_transaction_timeout:
            return "; the brokers' transaction.max.timeout.ms limits --transaction-timeout";
        case Cause::no_matching_acl:
            return "; 'moldau acl list' shows all. Name a prefix as it was granted, and remove a denial with --denials";
        case Cause::not_a_registry:
            return "; check --registry";
        case Cause::registry_needs_login:
            return "; set basic.auth.user.info=USER:PASSWORD in the file of --command-config";
        case Cause::schema_soft_deleted:
            return " (--permanent)";
        case Cause::schema_referenced:
            return " 'moldau schema list' shows the references of each subject.";
    }
    return {};
}

}  // namespace moldau::cli
