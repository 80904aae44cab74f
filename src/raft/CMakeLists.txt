moldau_module(raft
  SOURCES
    ballot.cpp
    candidate.cpp
    connections.cpp
    context.cpp
    control_records.cpp
    core.cpp
    epoch_history.cpp
    follower.cpp
    followers.cpp
    format.cpp
    leader.cpp
    local_log.cpp
    prospective.cpp
    quorum_state.cpp
    replica.cpp
    requests.cpp
    resigned.cpp
    role.cpp
    rpc.cpp
    snapshot.cpp
    unattached.cpp
    voter_changes.cpp
    voter_set.cpp
  USES moldau::protocol
  COLD .)
