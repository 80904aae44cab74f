moldau_unit_test(monitor SOURCES in_sync_test.cpp page_test.cpp readiness_test.cpp recent_growth_test.cpp
  traffic_totals_test.cpp PRECOMPILED node)
