add_library(gossamer_actors STATIC
  contract.cpp errc.cpp handshake.cpp runtime_side_caf.cpp socketio_server.cpp
  table/callback_scope.cpp table/names.cpp table/nsp_cell.cpp table/nsp_core.cpp table/server_core.cpp table/socket_core.cpp
  table/socket_state.cpp
  handlers/dispatch.cpp handlers/event_names.cpp handlers/failures.cpp handlers/in_order.cpp handlers/listeners.cpp
  handlers/nsp_handlers.cpp handlers/room_events.cpp
  sending/acks.cpp sending/broadcast.cpp sending/broadcast_answers.cpp sending/emit.cpp sending/orders.cpp sending/other_nodes.cpp sending/recovery.cpp
  sending/operators.cpp sending/recovery_log.cpp sending/recovery_return.cpp sending/requests_caf.cpp sending/room_actors_caf.cpp
  sending/room_groups_caf.cpp sending/server_events.cpp sending/snapshot.cpp sending/socket_commands.cpp
  sending/moved_data.cpp sending/recovery_nodes.cpp sending/recovery_nodes_sessions.cpp sending/tail_transfer.cpp
  entities/entity_actor_caf.cpp entities/entity_table_caf.cpp entities/entity_host.cpp
  presence/presence_host.cpp presence/subscribers.cpp
  nodes/actor_names.cpp nodes/arrived_event.cpp nodes/named_actors_caf.cpp
  nodes/node_messages.cpp nodes/post_office_caf.cpp nodes/post_office_letters_caf.cpp nodes/stand_in_caf.cpp
  client/acceptor.cpp client/client_core_joining.cpp client/client_core.cpp client/end_socket.cpp client/socket_actor_caf.cpp)
gossamer_library(gossamer_actors)
target_link_libraries(gossamer_actors PUBLIC gossamer_rooms gossamer_socketio gossamer_lanes gossamer_node gossamer_handover
  gossamer_presence)
