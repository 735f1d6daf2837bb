# The gossamer program as an operator starts it.
foreach(name config commands defaults run cluster_page setups log reload disk arrival)
  set(tier default)
  if(name MATCHES "setups|log|reload|disk|arrival")
    set(tier extended)
  endif()
  gossamer_suite(program_${name} COMMAND ${python} ${name}_test.py -k{filter}
    ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> LABEL conformance TIER ${tier} COST 10)
endforeach()
set(options ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> LABEL conformance TIER extended COST 100)
gossamer_suite(program_deploy COMMAND ${python} deploy_test.py Hosts Units Doctor -k{filter} ${options})
gossamer_suite(program_deploy_rolls COMMAND ${python} deploy_test.py Rolls -k{filter} ${options})
gossamer_suite(program_quickstart COMMAND ${python} quickstart_test.py -k{filter})
