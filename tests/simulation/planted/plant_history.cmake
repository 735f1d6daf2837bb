# Plants defects into copies of the sources of runtime/history, as plant_recovery.cmake does.
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 401: an owner answers before its replicas have the entry
plant(memory/log_server.cpp "copies_.confirmed(shard)" "planted(401) ? copies_.written(shard) : copies_.confirmed(shard)")
# 402: a repeated publish without a key is not recognised
plant(memory/log_server.cpp "|| query.repeated_after != 0 ||" "|| (query.repeated_after != 0 && !planted(402)) ||")
# 403: live readers do not get the entries that their lane has missed
plant(memory/reader_table.cpp "if (new_head.end != room_feed.head.end)" "if (new_head.end != room_feed.head.end && !planted(403))")
