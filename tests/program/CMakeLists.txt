# The gossamer program as an operator starts it.
foreach(name config commands defaults run cluster_page deploy setups log reload disk arrival)
  set(tier default)
  if(name MATCHES "deploy|setups|log|reload|disk|arrival")
    set(tier extended)
  endif()
  gossamer_suite(program_${name} COMMAND ${python} ${name}_test.py -k{filter}
    ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> LABEL conformance TIER ${tier} COST 10)
endforeach()
gossamer_suite(program_quickstart COMMAND ${python} quickstart_test.py -k{filter})
