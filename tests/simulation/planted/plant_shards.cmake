# Plants defects into copies of the sources of runtime/shards, to test that the simulator finds them. Each is inactive
# until `gossamer::planted_defect` has its number. Those above 750 concern singletons.
#
#   cmake -DFROM=<runtime/shards> -DTO=<folder> -P plant_shards.cmake
cmake_minimum_required(VERSION 4.4)

include(${CMAKE_CURRENT_LIST_DIR}/planting.cmake)

# 701: a term outlasts the lease
plant(shard_replication.cpp "if (!votes.may_keep()) end_term(i);" "if (!votes.may_keep() && !planted(701)) end_term(i);")
# 702: no copy is doubted
plant(shard_replication.cpp "state.is_doubted |= " "if (!planted(702)) state.is_doubted |= ")
# 703: a shard without a sure copy is taken over at once
plant(shard_replication.cpp "state.is_lost || !has_sure_copy)" "!planted(703) && (state.is_lost || !has_sure_copy))")
# 704: a term begins on a side that does not agree
plant(shard_replication.cpp "roster_.votes.is_agreed()" "(planted(704) || roster_.votes.is_agreed())")
# 751: an instance starts without a majority
plant(singleton_election.cpp "roster_.votes.may_take()" "(planted(751) || roster_.votes.may_take())")
# 752: an instance outlasts the lease
plant(singleton_election.cpp "must_end = !may_run()" "must_end = (!planted(752) && !may_run())")
