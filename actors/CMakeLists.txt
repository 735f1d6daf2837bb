add_library(gossamer_actors STATIC
  contract.cpp errc.cpp handshake.cpp runtime_side_caf.cpp socketio_server.cpp
  adapter/arrived_event.cpp adapter/node_messages.cpp adapter/other_nodes.cpp
  client/acceptor.cpp client/client_core.cpp client/end_socket.cpp client/socket_actor_caf.cpp
  entities/entity_actor_caf.cpp entities/entity_actor_cycles_caf.cpp entities/entity_actor_state_caf.cpp
  entities/entity_copies.cpp entities/entity_driver.cpp entities/entity_run.cpp entities/entity_table_caf.cpp
  handlers/dispatch.cpp handlers/event_names.cpp handlers/failures.cpp handlers/in_order.cpp handlers/listeners.cpp
  handlers/blocking_pool.cpp handlers/nsp_handlers.cpp handlers/room_events.cpp
  history/history_driver.cpp history/lane_readers.cpp history/public_forms.cpp
  history/copied_history.cpp history/stored_history.cpp store/entity_hooks.cpp store/session_pool.cpp store/store_service.cpp
  revocation/clock_service.cpp revocation/revocation_file.cpp revocation/revocation_driver.cpp revocation/revocation_sync.cpp
  presence/presence_driver.cpp presence/subscribers.cpp
  recovery/moved_data.cpp recovery/recovery.cpp recovery/recovery_log.cpp recovery/recovery_nodes.cpp
  recovery/away_sessions.cpp recovery/return_ticket.cpp recovery/tail_transfer.cpp
  recovery/lane_mover.cpp recovery/session_router.cpp
  remote/actor_names.cpp remote/named_actors_caf.cpp remote/actor_router_caf.cpp remote/actor_router_find_caf.cpp
  remote/remote_proxy_caf.cpp remote/addressed_actor_caf.cpp remote/socket_address.cpp remote/socket_messages_caf.cpp
  remote/message_content_caf.cpp remote/stream_failures_caf.cpp
  supervision/actor_service_caf.cpp supervision/request_tracker_caf.cpp supervision/stable_handle_caf.cpp
  supervision/actor_tasks_caf.cpp supervision/pool_queue_caf.cpp supervision/supervisor_caf.cpp
  sending/message_types_caf.cpp
  sending/acks.cpp sending/broadcast.cpp sending/broadcast_answers.cpp sending/emit.cpp sending/lane_holds.cpp
  sending/join_log.cpp sending/operators.cpp
  sending/socket_operations.cpp sending/requests_caf.cpp sending/room_actors_caf.cpp sending/room_groups_caf.cpp
  sending/server_events.cpp sending/snapshot.cpp sending/socket_commands.cpp
  table/callback_scope.cpp table/names.cpp table/nsp_cell.cpp table/nsp_core.cpp table/server_core.cpp table/socket_core.cpp
  table/removal_log.cpp table/socket_state.cpp table/work_budget.cpp sending/socket_endings.cpp)
gossamer_library(gossamer_actors)
target_link_libraries(gossamer_actors PUBLIC gossamer_rooms gossamer_socketio gossamer_lanes gossamer_node gossamer_recovery
  gossamer_entities gossamer_history gossamer_revocation gossamer_presence)
