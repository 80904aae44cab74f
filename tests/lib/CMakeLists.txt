foreach(name IN ITEMS cache_lock skips)
  add_test(NAME lib.${name} COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py" -v)
  set_tests_properties(lib.${name} PROPERTIES LABELS basic)
endforeach()
