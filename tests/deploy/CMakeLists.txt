# Deployments, against local fakes. The suites install their own tools; see README.md.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)

foreach(name terraform apply boot image helm)
  gossamer_suite(deploy_${name} COMMAND ./with-package.sh ${python} ${name}_test.py -k{filter}
    ENVIRONMENT OWN_PROGRAM=$<TARGET_FILE:minimal> TIER deploy TIMEOUT 3600 COST 300)
endforeach()
gossamer_suite(deploy_archive COMMAND ./with-package.sh ${python} archive_test.py -k{filter} TIER deploy TIMEOUT 3600 COST 60)
gossamer_suite(deploy_ssh COMMAND ./with-package.sh ${python} ssh_test.py -k{filter}
  ENVIRONMENT FRONT_PROGRAM=$<TARGET_FILE:custom_actor_front> WORKER_PROGRAM=$<TARGET_FILE:custom_actor_worker> TIER deploy TIMEOUT 5400 COST 400)
gossamer_suite(deploy_npm COMMAND ./with-package.sh ${python} npm_test.py -k{filter} TIER deploy TIMEOUT 3600 COST 60)
gossamer_suite(deploy_npm_tools COMMAND ./with-package.sh ${python} npm_tools_test.py -k{filter} TIER deploy TIMEOUT 3600 COST 120)
gossamer_suite(deploy_express COMMAND ./with-package.sh ${python} express_test.py -k{filter} TIER deploy TIMEOUT 3600 COST 300)
gossamer_suite(deploy_backend COMMAND ${python} backend_test.py -k{filter} ENVIRONMENT ${program} TIER deploy TIMEOUT 1800)
gossamer_suite(deploy_alerts COMMAND ${python} alerts_test.py -k{filter} TIER deploy)
gossamer_suite(deploy_workflows COMMAND ${python} workflows_test.py -k{filter} TIER deploy)
gossamer_suite(deploy_balancers COMMAND ${node_test} balancers.test.mjs ENVIRONMENT SERVER_BIN=$<TARGET_FILE:conformance> TIER deploy)

# These need no tools, so both tiers run them.
foreach(name terraform packages containers monitoring build init)
  gossamer_suite(deploy_static_${name} COMMAND ${python} static_${name}_test.py -k{filter} ENVIRONMENT ${program}
    TIER full LABEL deploy)
  add_dependencies(tests_deploy suite_deploy_static_${name})
endforeach()

add_subdirectory(linux)
