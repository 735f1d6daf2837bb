# Clusters of real programs.
add_executable(held_node held_node.cpp)
target_link_libraries(held_node PRIVATE gossamer_gateway)
target_compile_options(held_node PRIVATE -Wall -Wextra)

set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
set(server SERVER_BIN=$<TARGET_FILE:conformance>)
set(held GOSSAMER_HELD_NODE=$<TARGET_FILE:held_node>)
set(examples CUSTOM_ACTOR_BIN=$<TARGET_FILE:custom_actor> MATCHMAKER_BIN=$<TARGET_FILE:matchmaker>)
set(several_nodes LABEL cluster PROCESSORS 2 COST 100)
set(traffic node traffic.mjs --seconds 3 --seed 1)

gossamer_suite(cluster COMMAND ./run.sh --ci --seed 1 --only={filter} ENVIRONMENT ${program} ${held} LABEL cluster COST 200)
gossamer_suite(cluster_traffic COMMAND ${traffic} {filter} --clients 60 --rooms 30 ENVIRONMENT ${server} ${several_nodes})
gossamer_suite(cluster_balanced_traffic COMMAND ${traffic} order kill --balanced --clients 40 --rooms 20
  ENVIRONMENT ${server} ${several_nodes})
gossamer_suite(cluster_links COMMAND node links.mjs {filter} ENVIRONMENT ${server} ${program} LABEL cluster COST 200)
gossamer_suite(cluster_vanished_host COMMAND node vanished_host.mjs {filter} ENVIRONMENT ${server} ${several_nodes})
gossamer_suite(cluster_launch COMMAND node launch.mjs {filter} ENVIRONMENT ${program} ${examples} ${several_nodes})

gossamer_long(cluster_traffic COMMAND node traffic.mjs {filter} --nodes 3,5 --seed 1 --repeat 5 ENVIRONMENT ${server})
gossamer_long(forwarded_traffic COMMAND ./run.sh forward relay --nodes 3,5 --seed 1 --repeat 5 ENVIRONMENT ${server} TIMEOUT 14400)
gossamer_long(cluster_links COMMAND node links.mjs {filter} --repeat 5 ENVIRONMENT ${server} ${program})
gossamer_long(roll COMMAND node roll.mjs {filter} ENVIRONMENT ${server})
gossamer_long(launch COMMAND node launch.mjs {filter} --clients 3000 --rate 500 --seconds 60 --repeat 3
  ENVIRONMENT ${program} ${examples})
gossamer_long(ssh COMMAND ${python} ssh.py --repeat 3 ENVIRONMENT ${program})
gossamer_long(cluster COMMAND ./run.sh --all --seed 1 --only={filter} ENVIRONMENT ${program} ${held})
