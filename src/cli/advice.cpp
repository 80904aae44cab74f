#include "advice.h"

namespace moldau::cli {

std::string flag_advice(Cause cause) {
    switch (cause) {
        case Cause::no_bootstrap:
            return "; give one with --bootstrap host:port";
        case Cause::bootstrap_unreachable:
            return "; is a broker running there? Choose another with --bootstrap host:port or MOLDAU_BOOTSTRAP";
        case Cause::controller_listener:
            return "; --bootstrap must name a broker's listener";
        case Cause::closed_without_login:
            return "; if the listener needs TLS or a login, give the settings with --command-config";
        case Cause::topic_exists:
            return "; add --if-not-exists to ignore this";
        case Cause::invalid_replication_factor:
            return "; a partition cannot have more replicas than there are brokers; lower --replication-factor";
        case Cause::batch_too_large:
            return "; raise max.message.bytes with 'moldau config alter --topic', or send smaller records or batches "
                   "(--batch-size)";
        case Cause::offset_beyond_end:
            return "; --offset latest begins at the end";
        case Cause::offset_beyond_end_in_one_of_several:
            return "; --offset latest begins at the end, and --partition limits the command to some partitions";
        case Cause::no_offset_to_shift:
            return ", so --shift-by has no offset to start from";
        case Cause::producer_fenced:
            return " (--transaction-timeout)";
        case Cause::invalid_transaction_timeout:
            return "; the brokers' transaction.max.timeout.ms limits --transaction-timeout";
        case Cause::no_matching_acl:
            return "; 'moldau acl list' shows all ACLs. Name a prefix as it was granted, and remove a denial with "
                   "--denials";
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
