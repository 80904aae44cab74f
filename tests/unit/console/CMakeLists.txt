moldau_unit_test(console
  SOURCES
    field_test.cpp
    history_test.cpp
    input_test.cpp
    scan_test.cpp)
