moldau_unit_test(declared
  SOURCES
    declared_test.cpp
    round_trip_test.cpp
  PRECOMPILED client)
