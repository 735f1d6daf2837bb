find_package(CURL 7.87 REQUIRED)

# What reads input from outside, and needs no server.
add_library(gossamer_backend_formats STATIC api_commands.cpp byte_budget.cpp crypto.cpp grant.cpp hook_messages.cpp hook_queue.cpp
  idempotency_table.cpp json_fields.cpp recent_removals.cpp settings.cpp whisper.cpp history_range.cpp keyed_semaphore.cpp
  admission_decision.cpp)
gossamer_library(gossamer_backend_formats SEPARATE)
target_link_libraries(gossamer_backend_formats PUBLIC gossamer_token_formats PRIVATE OpenSSL::Crypto)

add_library(gossamer_backend STATIC admission.cpp api.cpp application.cpp client_events.cpp client_state.cpp counters.cpp
  event_sequence.cpp hook_client.cpp idempotency.cpp api_queries.cpp
  removals.cpp room_presence.cpp room_history.cpp api_history.cpp access_log.cpp admission_attempt.cpp)
gossamer_library(gossamer_backend SEPARATE)
target_link_libraries(gossamer_backend PUBLIC gossamer_backend_formats gossamer_tokens)
