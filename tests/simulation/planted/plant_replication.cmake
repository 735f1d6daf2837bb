# Plants defects into copies of the sources of runtime/replication, as plant_handover.cmake does.
cmake_minimum_required(VERSION 3.25)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 451: shards are taken over while only some nodes have returned from a partition
plant(shard_replication.cpp "|| roster_.absent.empty()" "|| roster_.absent.empty() || planted(451)")
