moldau_unit_test(balance SOURCES criteria_test.cpp policy_test.cpp USES moldau::controller)
target_compile_options(balance_test PRIVATE $<$<CONFIG:Release>:-O1>)
set_target_properties(balance_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
