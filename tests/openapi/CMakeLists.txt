# Other people's tools use docs/reference/openapi.json against a real node. The suites install these tools.
foreach(name schemathesis client)
  gossamer_long(openapi_${name} PART clients COMMAND ./with-tools.sh ${python} ${name}_test.py -k{filter}
    ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
endforeach()
