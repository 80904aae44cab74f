moldau_unit_test(declared
  SOURCES
    declared_test.cpp
  PRECOMPILED client)
