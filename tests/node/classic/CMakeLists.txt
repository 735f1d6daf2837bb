# The classic deployment of a Node application, through a roll of its hosts.
gossamer_suite(node_classic COMMAND node roll.mjs closing ENVIRONMENT ${program} LABEL cluster TIER extended PROCESSORS 2 COST 30)
gossamer_long(node_classic PART moves COMMAND node roll.mjs --jobs 1 {filter} ENVIRONMENT ${program} CLIENTS=400)
