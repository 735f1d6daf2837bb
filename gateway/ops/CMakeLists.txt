add_library(gossamer_ops STATIC
  affinity_metrics.cpp bounded_names.cpp health.cpp metrics_prometheus.cpp process_stats.cpp routes.cpp scrape_prometheus_cluster.cpp
  scrape_prometheus_sockets.cpp service_notice.cpp)
gossamer_library(gossamer_ops)
target_compile_definitions(gossamer_ops PRIVATE GOSSAMER_VERSION="${gossamer_VERSION}")
target_link_libraries(gossamer_ops
  PUBLIC gossamer_actors gossamer_transport gossamer_routing gossamer_engineio
  PRIVATE PkgConfig::prometheus_cpp)
