# deploy/build-site.sh builds this. README.md beside this file says how to add a page.
site_name: gossamer
site_description: An actor-based cluster runtime that scales Socket.IO out
docs_dir: ../../docs
site_dir: ../../build/site
use_directory_urls: false  # so that the pages also open without a web server
hooks: [hooks.py]
extra_css: [assets/site.css]
extra_javascript: [assets/site.js]

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
not_in_nav: /repository/

theme:
  name: material
  font: false  # the theme's fonts would come from another host
  features: [content.code.copy, navigation.footer, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light colours}

plugins:
  - search:
      # Punctuation separates words, so that names in code are found too.
      separator: '[\s\-,:;!=\[\](){}<>"`/.]+'
      fields:
        title: {boost: 3}  # with the default, one word in a heading outranks a whole error message in the text

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}

nav:
  - Start:
      - Overview: README.md
      - "Tutorial: Node.js": tutorial-node.md
      - "Tutorial: a backend": tutorial-backend.md
      - "Tutorial: C++": tutorial.md
      - Choosing a server: choosing.md
      - Building and installing: building.md
      - Examples: repository/examples/README.md
  - Concepts:
      - Guarantees: guarantees.md
      - Room history: history.md
      - Presence: presence.md
  - Node.js:
      - Node.js applications: node.md
      - Several hosts: node-hosts.md
      - Emitting from jobs: node-emitting.md
      - Affinity: affinity.md
      - Deploying: node-deployment.md
      - Coming from pm2: pm2.md
      - Porting to C++: migrating-from-node.md
      - Redis: redis.md
  - Backends:
      - Backends in any language: backends.md
      - The client module: client.md
      - Other clients: other-clients.md
  - C++:
      - Threads: threads.md
      - Actors: actors.md
      - HTTP applications: http.md
      - Entities: entities.md
      - Embedding: embedding.md
      - API:
          - Overview: api/README.md
          - api/server.md
          - api/namespace.md
          - api/socket.md
          - api/listeners.md
          - api/events.md
          - api/waiting.md
          - api/acks.md
          - api/broadcast.md
          - api/middleware.md
          - api/tokens.md
          - api/attach.md
          - api/actors.md
          - api/options.md
          - api/engine-options.md
          - api/http.md
          - api/admin-ui.md
          - api/parsers.md
          - api/testing.md
          - api/cluster.md
          - api/history.md
          - api/redis.md
          - api/polling.md
  - Operation:
      - Production checklist: checklist.md
      - Configuration and monitoring: operations.md
      - Cluster: cluster.md
      - Store: store.md
      - Load balancers: balancers.md
      - Containers: containers.md
      - AWS: aws.md
      - Security: SECURITY.md
      - Troubleshooting: troubleshooting.md
      - Tracing: tracing.md
      - Upgrading: upgrading.md
      - Load tests: bench.md
      - Performance: performance.md
  - Reference:
      - Options: reference/options.md
      - Commands: reference/commands.md
      - Metrics: reference/metrics.md
      - Log messages: reference/log-messages.md
      - Concepts:
          - Delivery: reference/delivery.md
          - Recovery: reference/recovery.md
          - Faults: reference/faults.md
          - Partitions and votes: reference/partitions.md
          - Room history: reference/history.md
          - Presence: reference/presence.md
          - Alternatives: reference/alternatives.md
      - Node.js:
          - Applications: reference/node.md
          - Warnings and errors: reference/warnings.md
          - Affinity: reference/affinity.md
          - Redis: reference/redis.md
          - Parity with Node.js: reference/parity.md
      - Backends:
          - Routes: reference/routes.md
          - Rules: reference/backends.md
          - Identity providers: reference/issuers.md
          - The client module: reference/client.md
      - C++:
          - Threads: reference/threads.md
          - HTTP: reference/http.md
          - Entities: reference/entities.md
          - Embedding: reference/embedding.md
      - Operation:
          - Configuration and monitoring: reference/operations.md
          - Supervisor and cluster: reference/cluster.md
          - Store: reference/store.md
          - Security: reference/security.md
          - Fairness: reference/fairness.md
          - Bad input: reference/bad-input.md
          - Admin UI: reference/admin-ui.md
          - Rarer problems: reference/troubleshooting.md
          - Tracing: reference/tracing.md
      - Deployment:
          - Building: reference/building.md
          - Dependencies: reference/dependencies.md
          - Load balancers: reference/balancers.md
          - Containers: reference/containers.md
          - AWS: reference/aws.md
          - Sizing: reference/sizing.md
          - Load tests: reference/bench.md
      - Glossary: internals/glossary.md
      - Changelog: reference/changelog.md
  - Internals:
      - Architecture: internals/architecture.md
      - Membership: internals/membership.md
      - Invariants: internals/invariants.md
      - Contributing: CONTRIBUTING.md
      - Wire formats:
          - internals/wire/admin-ui.md
          - internals/wire/affinity.md
          - internals/wire/cluster.md
          - internals/wire/directory.md
          - internals/wire/gossip.md
          - internals/wire/handover.md
          - internals/wire/history.md
          - internals/wire/links.md
          - internals/wire/node.md
          - internals/wire/presence.md
          - internals/wire/revocations.md
          - internals/wire/store.md
          - internals/wire/trace.md
          - internals/wire/votes.md
      - Decisions:
          - Overview: internals/decisions/README.md
          - internals/decisions/lanes.md
          - internals/decisions/waiting-in-handlers.md
          - internals/decisions/tests-drive-the-lanes.md
          - internals/decisions/what-a-stop-leaves.md
          - internals/decisions/frames-between-lanes.md
          - internals/decisions/layers.md
          - internals/decisions/public-headers.md
          - internals/decisions/ports-without-adapters.md
          - internals/decisions/node-keeps-the-port.md
          - internals/decisions/one-node-per-actor-system.md
          - internals/decisions/actors-across-nodes.md
          - internals/decisions/limits-of-forwarding.md
          - internals/decisions/one-queue-to-the-node.md
          - internals/decisions/service-lane-runs-the-network.md
          - internals/decisions/resend-or-report-a-gap.md
          - internals/decisions/no-cache-of-the-store.md
          - internals/decisions/filter-by-cost.md
          - internals/decisions/hold-and-resume.md
          - internals/decisions/one-owner-in-a-partition.md
          - internals/decisions/cluster-messages-with-cereal.md
          - internals/decisions/tls-with-a-shared-key.md
          - internals/decisions/http-without-beast-streams.md
          - internals/decisions/own-websocket-frames.md
          - internals/decisions/deflate-without-context.md
          - internals/decisions/parsers-speak-json-inside.md
          - internals/decisions/own-json-scanner.md
          - internals/decisions/attachments-in-two-places.md
          - internals/decisions/engineio-departures.md
          - internals/decisions/stricter-than-node.md
          - internals/decisions/cors-and-cookies.md
