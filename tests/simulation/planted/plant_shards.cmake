# Plants defects into copies of the sources of runtime/shards, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number. Those above 750 concern singletons.
#
#   cmake -DFROM=<runtime/shards> -DTO=<folder> -P plant_shards.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 701: no copy is doubted
plant(shard_replication.cpp "state.is_doubted |= " "if (!planted(701)) state.is_doubted |= ")
# 702: a shard without a sure copy is taken over at once
plant(shard_replication.cpp "state.is_lost || !has_sure_copy)" "!planted(702) && (state.is_lost || !has_sure_copy))")
# 751: an instance starts without a majority
plant(singleton_election.cpp "roster_.votes.may_take()" "(planted(751) || roster_.votes.may_take())")
# 752: an instance outlasts the lease
plant(singleton_election.cpp "must_end = !may_run()" "must_end = (!planted(752) && !may_run())")
