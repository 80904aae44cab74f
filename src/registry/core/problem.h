#pragma once
// The errors of the REST API.

#include <expected>
#include <string>
#include <utility>

namespace moldau::registry {

/// Confluent's `error_code`. The first three digits are the HTTP status.
enum class Code {
    bad_request = 400,
    no_such_path = 404,
    wrong_method = 405,
    incompatible = 409,
    unprocessable = 422,
    unknown_caller = 40101,
    denied = 40301,
    no_such_subject = 40401,
    no_such_version = 40402,
    no_such_schema = 40403,
    subject_soft_deleted = 40404,
    subject_not_soft_deleted = 40405,
    version_soft_deleted = 40406,
    version_not_soft_deleted = 40407,
    no_subject_config = 40408,
    no_subject_mode = 40409,
    invalid_schema = 42201,
    invalid_version = 42202,
    invalid_level = 42203,
    invalid_mode = 42204,
    not_permitted = 42205,
    still_referenced = 42206,
    invalid_subject = 42208,
    too_large = 42209,
    invalid_rule_set = 42210,
    store_failed = 50001,
    timed_out = 50002,
    no_leader = 50004,  ///< the only one after which the registry itself tries again
};

struct Problem {
    Code code = Code::store_failed;
    std::string message;

    unsigned status() const {
        const auto number = static_cast<unsigned>(code);
        return number < 1000 ? number : number / 100;
    }
};

template <class T = void>
using Outcome = std::expected<T, Problem>;

inline std::unexpected<Problem> problem(Code code, std::string message) {
    return std::unexpected(Problem{code, std::move(message)});
}

}  // namespace moldau::registry
