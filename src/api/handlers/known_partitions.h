#pragma once
// Of a request about a group's offsets: which topics and partitions the client may name, and which there are.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "../call.h"

namespace moldau::api {

/// From here on OffsetCommit and OffsetFetch name topics by their ids alone.
inline constexpr std::int16_t first_offsets_version_by_id = 10;

/// An answer's entries for topics, in which what is refused here and what the coordinator answers of a topic stand
/// together. Topics are told apart by their ids, or by their names.
template <class Topics>
class AnsweredTopics {
 public:
    explicit AnsweredTopics(Topics& topics, bool by_id = false) : topics_(topics), by_id_(by_id) {}

    template <class Topic>
    auto& entry_of(const Topic& topic) {
        const auto [at, is_new] = places_.try_emplace(key_of(topic), topics_.size());
        if (is_new) {
            auto& told = topics_.emplace_back();
            told.name = topic.name.owned();
            if constexpr (requires { told.topic_id; }) told.topic_id = topic.topic_id;
        }
        return topics_[at->second];
    }
    /// Answers all partitions of a topic with `error`.
    template <class Topic>
    void refuse(const Topic& topic, protocol::ErrorCode error) {
        for (const auto& partition : topic.partitions)
            entry_of(topic).partitions.push_back({partition.partition_index, error});
    }
    /// What the coordinator answers comes after all that was refused.
    void append(Topics answered) {
        if (topics_.empty()) {
            topics_ = std::move(answered);
            return;
        }
        for (auto& topic : answered) {
            auto& told = entry_of(topic).partitions;
            told.insert(told.end(), topic.partitions.begin(), topic.partitions.end());
        }
    }

 private:
    using Key = std::pair<std::string, TopicId>;

    template <class Topic>
    Key key_of(const Topic& topic) const {
        if constexpr (requires { topic.topic_id; })
            if (by_id_) return {{}, topic.topic_id};
        return {topic.name.str(), {}};
    }

    Topics& topics_;
    const bool by_id_;
    std::map<Key, std::size_t> places_;
};

/// Answers all partitions of a commit of offsets with `error`.
template <class Request, class Topics>
void refuse_all(AnsweredTopics<Topics>& answer, const Request& request, protocol::ErrorCode error) {
    for (const auto& topic : request.topics) answer.refuse(topic, error);
}

/// Gives the topics of a commit their names. Topics with an unknown id are refused.
template <class Request, class Topics>
void resolve_ids(const Call& call, Request& request, AnsweredTopics<Topics>& answer) {
    decltype(request.topics) known;
    for (auto& topic : request.topics) {
        if (const metadata::TopicPtr found = call.image().find_topic(topic.topic_id)) {
            topic.name = protocol::Text(found->name);
            known.push_back(std::move(topic));
        } else {
            answer.refuse(topic, protocol::ErrorCode::unknown_topic_id);
        }
    }
    request.topics = std::move(known);
}

/// Moves the partitions that are unknown, or that the client may not read, from `topics` to `answer`. The remaining
/// topics get their ids.
template <class Topic, class Topics>
void keep_known_partitions(const Call& call, std::vector<Topic>& topics, AnsweredTopics<Topics>& answer) {
    using protocol::ErrorCode;
    const metadata::Image& image = call.image();
    std::vector<Topic> kept;
    for (Topic& topic : topics) {
        const bool allowed = call.allows(Operation::read, ResourceType::topic, topic.name);
        const metadata::TopicPtr known = allowed ? image.find_topic(topic.name.view()) : nullptr;
        Topic rest = topic;
        rest.partitions.clear();
        if constexpr (requires { rest.topic_id; })  // it is stored with the offsets
            if (known != nullptr) rest.topic_id = known->id;
        for (auto& partition : topic.partitions) {
            if (known != nullptr && known->partitions.find(partition.partition_index) != nullptr) {
                rest.partitions.push_back(std::move(partition));
            } else {
                const ErrorCode error =
                    allowed ? ErrorCode::unknown_topic_or_partition : ErrorCode::topic_authorization_failed;
                answer.entry_of(topic).partitions.push_back({partition.partition_index, error});
            }
        }
        if (!rest.partitions.empty()) kept.push_back(std::move(rest));
    }
    topics = std::move(kept);
}

}  // namespace moldau::api
