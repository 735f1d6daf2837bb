foreach(name archive npm)
  gossamer_suite(deploy_linux_${name} COMMAND ../with-package.sh ${python} bundled_${name}_test.py -k{filter}
    TIER deploy TIMEOUT 3600 COST 60)
endforeach()
