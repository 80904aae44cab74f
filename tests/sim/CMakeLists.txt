# The deterministic simulation: world/ stands in for posix and sockets, moldau_sim runs whole brokers in it.

add_library(moldau_sim_world STATIC
  world/file_content.cpp world/network.cpp world/sim_disk.cpp world/sim_file.cpp world/sim_node.cpp
  world/sim_random.cpp world/sim_shard.cpp world/sim_stream.cpp world/simulation.cpp)
target_include_directories(moldau_sim_world PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(moldau_sim_world PUBLIC moldau::runtime)
moldau_precompiled(moldau_sim_world ASIO)

add_executable(sim_world_test
  world/disk_test.cpp world/file_content_test.cpp world/network_test.cpp world/node_test.cpp)
target_link_libraries(sim_world_test PRIVATE moldau_sim_world GTest::gtest_main)
moldau_precompiled(sim_world_test ASIO)
moldau_cold(sim_world_test)
gtest_discover_tests(sim_world_test DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT 120)

add_library(moldau_sim_workload STATIC
  workload/admin.cpp workload/consumer.cpp workload/consumer_member.cpp workload/coordinator_client.cpp
  workload/group_model.cpp workload/member.cpp workload/model.cpp workload/mover.cpp workload/observer.cpp
  workload/operator.cpp workload/ownership.cpp workload/payload.cpp workload/pressure.cpp workload/producer.cpp
  workload/queue_admin.cpp workload/queue_member.cpp workload/queue_model.cpp workload/rpc.cpp
  workload/session.cpp workload/streams_dialect.cpp workload/transaction_model.cpp workload/transaction_reader.cpp
  workload/transactor.cpp workload/trimmer.cpp)
target_link_libraries(moldau_sim_workload PUBLIC moldau_sim_world moldau::protocol)
moldau_precompiled(moldau_sim_workload ASIO)

add_executable(sim_workload_test
  workload/group_model_test.cpp workload/model_test.cpp workload/ownership_test.cpp workload/queue_model_test.cpp
  workload/transaction_model_test.cpp)
target_link_libraries(sim_workload_test PRIVATE moldau_sim_workload GTest::gtest_main)
moldau_precompiled(sim_workload_test ASIO)
moldau_cold(sim_workload_test)
gtest_discover_tests(sim_workload_test DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT 120)

add_library(moldau_sim_scenarios STATIC
  cluster.cpp cluster_faults.cpp cluster_features.cpp deployment.cpp faults.cpp incidents.cpp metadata_history.cpp
  queue_setup.cpp single_broker.cpp stand_in/log.cpp stand_in/stand_in.cpp tiered/store.cpp tiered/tiers.cpp zones.cpp)
target_link_libraries(moldau_sim_scenarios PUBLIC moldau_sim_workload moldau::client moldau::metadata moldau::objects
  moldau::message_types moldau::storage moldau::tiering)
moldau_precompiled(moldau_sim_scenarios ASIO)

add_library(moldau_sim_broker STATIC broker/real_broker.cpp)
target_link_libraries(moldau_sim_broker PUBLIC moldau_sim_scenarios moldau::broker)
moldau_precompiled(moldau_sim_broker ASIO node)

add_library(moldau_sim_mirror STATIC
  mirror/clients.cpp mirror/drill_ledger.cpp mirror/drill_operator.cpp mirror/history.cpp mirror/operator.cpp
  mirror/scenario.cpp)
target_link_libraries(moldau_sim_mirror PUBLIC moldau_sim_scenarios moldau::client moldau::declared)
moldau_precompiled(moldau_sim_mirror ASIO)
moldau_cold(moldau_sim_mirror)

add_library(moldau_sim_operator STATIC
  operator/audit.cpp operator/clients.cpp operator/desk.cpp operator/lake.cpp operator/ledger.cpp operator/operator.cpp
  operator/restores.cpp operator/scenario.cpp operator/store.cpp operator/tables.cpp)
target_link_libraries(moldau_sim_operator PUBLIC moldau_sim_scenarios moldau::backup moldau::lake PkgConfig::ZSTD)
moldau_precompiled(moldau_sim_operator ASIO)
moldau_cold(moldau_sim_operator)

add_library(moldau_sim_disasters STATIC disasters/operator.cpp disasters/scenario.cpp disasters/tenant.cpp)
target_link_libraries(moldau_sim_disasters PUBLIC moldau_sim_operator)
moldau_precompiled(moldau_sim_disasters ASIO)
moldau_cold(moldau_sim_disasters)

add_executable(moldau_sim main.cpp $<TARGET_OBJECTS:moldau_sim_world> ${MOLDAU_HOT_OBJECTS})
target_link_libraries(moldau_sim PRIVATE moldau_sim_broker moldau_sim_disasters moldau_sim_mirror CLI11::CLI11)
moldau_precompiled(moldau_sim ASIO)
moldau_cold(moldau_sim)

add_subdirectory(requests)

if(MOLDAU_SANITIZE)
  moldau_cold(moldau_sim_workload)
  moldau_cold(moldau_sim_scenarios)
else()
  add_executable(sim_self_test self_test.cpp)
  target_link_libraries(sim_self_test PRIVATE moldau_sim_scenarios GTest::gtest_main)
  moldau_precompiled(sim_self_test ASIO)
endif()

# Quorums of raft cores, without brokers around them: fast enough for many elections.
add_executable(moldau_raft_sim raft/checker.cpp raft/disk.cpp raft/main.cpp raft/node.cpp raft/world.cpp)
target_link_libraries(moldau_raft_sim PRIVATE moldau::raft moldau::message_types CLI11::CLI11)
moldau_precompiled(moldau_raft_sim OFF)
add_test(NAME sim.raft COMMAND moldau_raft_sim --seeds 1..$<IF:$<BOOL:${MOLDAU_SANITIZE}>,50,500>)
set_tests_properties(sim.raft PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT})
add_test(NAME sim.raft_leaves_no_quorum_that_needs_a_recovering_voter COMMAND moldau_raft_sim --seeds 8273)
add_test(NAME sim.raft_survives_a_late_fetch_from_a_lost_volume COMMAND moldau_raft_sim --seeds 145040515062091)

# Runs of the shipped broker. A sanitized one takes ten times as long; what tests the simulator itself does not run there.
function(run_brokers name)
  add_test(NAME sim.${name} COMMAND moldau_sim ${ARGN})
  set_tests_properties(sim.${name} PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT} ENVIRONMENT "BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING=1")
endfunction()
if(MOLDAU_SANITIZE)
  run_brokers(single_broker --seeds 1..10)
  run_brokers(mirrors --mirrors --seed 1)
  run_brokers(first_record_of_an_epoch_is_compacted --drills --seed 9800880)
  run_brokers(killed_while_remote_storage_stops --brokers 3 --tiered --seed 1798800817000005)
  run_brokers(operator --operator --seed 1)
  run_brokers(tables --tables --seed 1)
  foreach(seeds IN ITEMS 1..2 3..4)
    run_brokers(cluster_seeds_${seeds} --brokers 3 --seeds ${seeds})
  endforeach()
else()
  add_test(NAME sim.mutants_apply COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/mutants/run" --check)
  gtest_discover_tests(sim_self_test DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT})
  foreach(shards IN ITEMS 1 2 4)
    run_brokers(single_broker_${shards}_shards --seeds 1..30 --shards ${shards})
  endforeach()
  foreach(seeds IN ITEMS 1..10 11..20 21..30)
    run_brokers(cluster_of_3_seeds_${seeds} --brokers 3 --seeds ${seeds})
  endforeach()
  run_brokers(codec_changes_before_a_retry --seed 86408683000061)
  run_brokers(voter_recovers_under_constant_writes --brokers 3 --seed 153010500000042)
  run_brokers(cluster_of_5 --brokers 5 --seeds 1..10)
  run_brokers(zones --zones --seeds 1..4)
  run_brokers(tiered --brokers 3 --tiered --seeds 1..8)
  run_brokers(replaced_leader_misses_expired_copy --brokers 3 --tiered --seed 100735 --without foreign-releases)
  run_brokers(log_start_falls_behind_the_epochs --brokers 3 --tiered --seed 400059)
  run_brokers(follower_learns_of_a_deleted_copy_first --brokers 3 --tiered --seed 800507)
  run_brokers(leader_returns_behind_the_log_start --brokers 3 --tiered --seed 800019)
  run_brokers(abandoned_join_arrives_late --brokers 3 --tiered --seed 801547)
  run_brokers(abandoned_commit_arrives_late --brokers 3 --tiered --seed 1798594827000251)
  run_brokers(probes_stay_below_the_connection_limit --brokers 3 --tiered --seed 1798593668000082)
  run_brokers(first_record_of_an_epoch_is_compacted --drills --seed 9800880)
  run_brokers(operator --operator --seeds 1..12)
  run_brokers(restored_compacted_topic_is_tiered --operator --seeds 18..19)
  run_brokers(writer_learns_of_a_deletion_late --operator --seed 500012)
  run_brokers(restore_is_resumed_after_a_gap --operator --seed 1369)
  run_brokers(only_an_incomplete_backup_has_the_topic --operator --seed 235673220000094)
  run_brokers(deleted_topic_is_removed_in_part --operator --seed 2064)
  run_brokers(no_backup_during_the_whole_delay --operator --seed 200083)
  run_brokers(restore_is_resumed_with_later_epochs --operator --seed 300103)
  run_brokers(transaction_aborts_after_its_trim --operator --seed 1798791562000375)
  run_brokers(backup_follows_an_unclean_election --operator --seed 1798793289000193)
  run_brokers(disasters --disasters --seeds 1..15)
  run_brokers(tables --tables --seeds 1..12)
  run_brokers(balanced --brokers 5 --balanced --seeds 1..6)
  run_brokers(replica_moves_to_an_idle_failed_disk --brokers 5 --balanced --seed 1798787002000116)
  run_brokers(mirrors --mirrors --seeds 1..12)
  run_brokers(drills --drills --seeds 1..6)
  run_brokers(replaced_source_leader_names_its_end --drills --seed 12000151)
  run_brokers(first_record_of_a_log_is_compacted --drills --seed 1798799654000178)
  run_brokers(only_some_replicas_have_compacted --drills --seed 8800262)
  run_brokers(source_lists_no_groups_during_a_restore --drills --seed 9001470)
  run_brokers(topic_is_replaced_during_a_round --drills --seed 7300017)
  foreach(seed IN ITEMS 1407 10634 20601 30254 40972 41262 44590 53345 80176)
    run_brokers(mirrors_seed_${seed} --mirrors --seed ${seed})
  endforeach()
  run_brokers(mirrors_with_exchanged_addresses --mirrors --seeds 1..3 --without all --with exchanged-addresses)
  # The features of deployments, without other faults.
  foreach(features IN ITEMS separate-controllers,dynamic-voters,internal-listener,stop lost-volume lost-volume,full-stop
          lost-volume,full-stop,dynamic-voters restored-volume,full-stop undeclared-copy deleted-quorum-state,kill
          exchanged-addresses distance metadata-backlog connection-limit session-limit fetch-sizes blocked-fetches
          second-disk second-disk,failing-disk share-group,foreign-releases cut-off hung-disk late-requests,isolate
          heavy-work,kill overtaking-producers,kill)
    string(MAKE_C_IDENTIFIER "${features}" name)
    run_brokers(cluster_with_${name} --brokers 3 --seed 2 --without all --with ${features})
  endforeach()
  # Each has found a bug once.
  foreach(seed IN ITEMS 9 15 183 1500023 1505757 3001999 6006031 1798034823000004 1798034926000007 1798035021000061
          1798035087000394)
    run_brokers(cluster_seed_${seed} --brokers 3 --seed ${seed} --without deployment)
  endforeach()
  run_brokers(cluster_with_idle_follower_on_failed_disk --brokers 3 --seed 16000028 --with second-disk
    --without foreign-releases)
  run_brokers(cluster_with_unreported_move_to_failed_disk --brokers 3 --seed 18000185 --without foreign-releases)
  run_brokers(cluster_with_unreported_move_of_empty_replica --brokers 3 --seed 20001007 --with share-group
    --without foreign-releases)
  run_brokers(cluster_with_restart_between_crash_and_lost_volume --brokers 3 --seed 20002110 --with share-group
    --without foreign-releases)
  run_brokers(cluster_with_leader_that_loses_its_unsynced_tail --brokers 3 --seed 20100238 --with share-group
    --without foreign-releases)
  run_brokers(cluster_with_crash_beside_failed_disk --brokers 3 --seed 16000023 --with second-disk
    --without foreign-releases)
  run_brokers(cluster_with_stale_leader_during_verification --brokers 3 --seed 12000169
    --without second-disk,foreign-releases)
  run_brokers(cluster_with_full_disk_during_replay --brokers 3 --seed 11000246
    --without second-disk,foreign-releases)
  run_brokers(cluster_with_heartbeats_faster_than_connects --brokers 3 --seed 200085 --with lost-volume,restored-volume
    --without second-disk,foreign-releases)
  foreach(brokers IN ITEMS 1 3)
    add_test(NAME sim.same_seed_same_history_${brokers}
      COMMAND ${CMAKE_COMMAND} -D FIRST=$<TARGET_FILE:moldau_sim> -D SECOND=$<TARGET_FILE:moldau_sim> -D SEEDS=1..4
              -D BROKERS=${brokers} -P ${CMAKE_CURRENT_SOURCE_DIR}/same_history.cmake)
    set_tests_properties(sim.same_seed_same_history_${brokers} PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT})
  endforeach()
endif()
