gossamer_test(actors_test
  fake_adapter.cpp fake_clients.cpp joining_test.cpp connect_test.cpp events_test.cpp broadcast_test.cpp old_clients_test.cpp unfinished_test.cpp
  face_test.cpp listeners_test.cpp lifetime_test.cpp coroutine_handlers_test.cpp user_code_test.cpp
  actor_names_test.cpp groups_test.cpp socket_actor_test.cpp ordering_test.cpp crossing_test.cpp parser_test.cpp
  moved_data_test.cpp recovery_log_model_test.cpp recovery_log_test.cpp recovery_return_test.cpp recovery_test.cpp nodes_test.cpp late_commands_test.cpp
  presence_subscribers_test.cpp join_log_test.cpp many_rooms_test.cpp
  LIBS gossamer_actors gossamer_testing LABEL actor COST 60 TIER extended
  EXTENDED Ordering.* SingleLane.KeepsHandlersFromOverlapping)
set_target_properties(actors_test PROPERTIES UNITY_BUILD_BATCH_SIZE 12)
