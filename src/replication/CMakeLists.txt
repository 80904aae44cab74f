moldau_module(replication
  SOURCES core/access.cpp core/append_rules.cpp
    core/followers.cpp core/partition_core.cpp core/sequence_gaps.cpp core/throttle.cpp
    core/transaction_guards.cpp partition/fetch_waiter.cpp partition/partition.cpp
    partition/partition_append.cpp partition/partition_confirmation.cpp partition/partition_follower.cpp
    partition/partition_invariants.cpp partition/partition_mirror.cpp partition/partition_tiering.cpp
    partition/partition_transactions.cpp partition/partition_upkeep.cpp
  USES moldau::storage moldau::metadata
  ASIO)
