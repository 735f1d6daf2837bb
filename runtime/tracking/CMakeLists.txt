add_library(gossamer_tracking STATIC diff_limiter.cpp presence_list.cpp tracker.cpp update_codec.cpp user_table.cpp)
gossamer_library(gossamer_tracking)
target_link_libraries(gossamer_tracking PUBLIC gossamer_cluster)
