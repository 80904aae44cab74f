# Crash images: the shipped broker's disk calls, recorded on a real disk, replayed into the simulator's and crashed there.
add_library(moldau_disk_trace STATIC trace.cpp)
target_include_directories(moldau_disk_trace PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(moldau_disk_trace PUBLIC moldau::base)
moldau_precompiled(moldau_disk_trace "")

add_executable(moldau_recorded recorded_broker.cpp recording_disk.cpp)
target_link_libraries(moldau_recorded PRIVATE moldau_disk_trace moldau_app)
moldau_precompiled(moldau_recorded ASIO)

add_executable(crash_image crash_image.cpp)
target_link_libraries(crash_image PRIVATE moldau_disk_trace moldau_sim_world)
moldau_precompiled(crash_image ASIO)

set(images 12)
if(MOLDAU_SANITIZE)
  set(images 4)
endif()
add_test(NAME durability.crash_images COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/crash_images_test.py" -v)
set_tests_properties(durability.crash_images PROPERTIES TIMEOUT 300
  ENVIRONMENT "MOLDAU_SANITIZE=${MOLDAU_SANITIZE};MOLDAU_IMAGES=${images};MOLDAU=$<TARGET_FILE:moldau>;MOLDAU_RECORDED=$<TARGET_FILE:moldau_recorded>;CRASH_IMAGE=$<TARGET_FILE:crash_image>;INTEGRATION_CLIENT=$<TARGET_FILE:integration_client>")

add_test(NAME durability.damage COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/damage_test.py" -v)
set_tests_properties(durability.damage PROPERTIES TIMEOUT 300 ENVIRONMENT "MOLDAU_SANITIZE=${MOLDAU_SANITIZE};MOLDAU=$<TARGET_FILE:moldau>")

add_test(NAME durability.journal COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/journal_test.py" -v)
set_tests_properties(durability.journal PROPERTIES TIMEOUT 300 ENVIRONMENT "MOLDAU_SANITIZE=${MOLDAU_SANITIZE};MOLDAU=$<TARGET_FILE:moldau>")
