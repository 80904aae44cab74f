moldau_unit_test(background SOURCES duty_test.cpp scheduler_test.cpp PRECOMPILED node)
