moldau_unit_test(mirror SOURCES comparison_test.cpp epoch_gaps_test.cpp record_comparison_test.cpp retention_test.cpp round_plan_test.cpp USES moldau::metadata moldau::storage)
