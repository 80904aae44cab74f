moldau_module(balance
  SOURCES
    balancer.cpp
    core/criteria.cpp
    core/disk_relief.cpp
    core/membership.cpp
    core/plans.cpp
    core/policy.cpp
    core/traffic.cpp
  USES moldau::api moldau::background moldau::client moldau::node
  COLD ^balancer
  PRECOMPILED node)
