# Three nodes behind nginx, with PostgreSQL as their store and the chat at http://localhost:3000; see docs/containers.md.
#
#   docker compose -f deploy/compose.yaml up --build
#
# The addresses are fixed, because nginx looks names up only when it starts, and the nodes trust only nginx's address.
# The host names are fixed too, so that a new container finds its vote in the volume.
# The chat has no login. Its nodes listen on the network of this file, and nginx on loopback unless PUBLISH names another address.
name: gossamer

x-confined: &confined
  image: gossamer:compose
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *confined
  pull_policy: never  # the service `secret` builds it
  restart: unless-stopped
  depends_on:
    secret: {condition: service_completed_successfully}
    postgres: {condition: service_healthy}
  volumes: ["secret:/run/secret:ro", "store-secret:/run/store:ro", "state:/var/lib/gossamer"]
  secrets: [admin_ui_password]
  tmpfs: [/tmp]  # for the control socket of `gossamer members`
  ulimits: {nofile: 65536}
  stop_grace_period: 145s  # This covers the drain, 120 s of handover, 15 s to leave the cluster, and a backend's last hooks.

x-options: &options
  GOSSAMER_CLUSTER_JOIN: node1,node2,node3
  GOSSAMER_CLUSTER_SECRET_FILE: /run/secret/cluster
  GOSSAMER_CLUSTER_EXIT_WHEN_UNWELL: "true"  # Docker restarts a container that exits, but not one that is unhealthy
  GOSSAMER_STORE_FILE: /run/store/url
  GOSSAMER_TRUSTED_PROXIES: ${NETWORK:-172.29.87}.10
  GOSSAMER_DRAIN_TIME: "5000"  # There is no drain_delay, because nginx does not probe /readyz.
  GOSSAMER_CONNECTION_STATE_RECOVERY: "true"
  GOSSAMER_ADMIN_UI_PASSWORD_FILE: ${ADMIN_UI_PASSWORD_FILE:+/run/secrets/admin_ui_password}  # If it is empty, the UI is off.

services:
  # Generates the cluster's secret and the database's password once. They last as long as their volumes.
  secret:
    <<: *confined
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      args: {PACKAGE: "${PACKAGE:-compiled}"}
    pull_policy: build
    user: "0:65532"
    network_mode: none
    healthcheck: {disable: true}
    volumes: ["secret:/run/secret", "store-secret:/run/store"]
    entrypoint:
      - sh
      - -ec
      - |
        umask 027
        test -s /run/secret/cluster || head -c 32 /dev/urandom | base64 > /run/secret/cluster
        cd /run/store
        test -s password || head -c 20 /dev/urandom | base32 > password
        test -s url || sed 's|.*|postgresql://gossamer:&@postgres/gossamer|' password > url

  postgres:
    image: postgres:19  # It refuses the data of another major version. For that, see docs/reference/containers.md.
    restart: unless-stopped
    depends_on:
      secret: {condition: service_completed_successfully}
    environment:
      POSTGRES_USER: gossamer
      POSTGRES_DB: gossamer
      POSTGRES_PASSWORD_FILE: /run/store/password
      PGDATA: /var/lib/postgresql/data  # The image's default depends on its version, and may lie outside the volume.
    volumes: ["store-secret:/run/store:ro", "database:/var/lib/postgresql/data"]
    healthcheck:
      # The check uses TCP, because the temporary server of the first start already answers on the Unix socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=gossamer]
      interval: 2s
      start_period: 60s

  node1:
    <<: *node
    hostname: node1
    networks: {default: {ipv4_address: "${NETWORK:-172.29.87}.11"}}
    environment:
      <<: *options
      GOSSAMER_CLUSTER_NAME: node1
      GOSSAMER_HOST: ${NETWORK:-172.29.87}.11
      GOSSAMER_CLUSTER_LISTEN: ${NETWORK:-172.29.87}.11:7946
      GOSSAMER_OPS_LISTEN: ${NETWORK:-172.29.87}.11:9464

  node2:
    <<: *node
    hostname: node2
    networks: {default: {ipv4_address: "${NETWORK:-172.29.87}.12"}}
    environment:
      <<: *options
      GOSSAMER_CLUSTER_NAME: node2
      GOSSAMER_HOST: ${NETWORK:-172.29.87}.12
      GOSSAMER_CLUSTER_LISTEN: ${NETWORK:-172.29.87}.12:7946
      GOSSAMER_OPS_LISTEN: ${NETWORK:-172.29.87}.12:9464

  node3:
    <<: *node
    hostname: node3
    networks: {default: {ipv4_address: "${NETWORK:-172.29.87}.13"}}
    environment:
      <<: *options
      GOSSAMER_CLUSTER_NAME: node3
      GOSSAMER_HOST: ${NETWORK:-172.29.87}.13
      GOSSAMER_CLUSTER_LISTEN: ${NETWORK:-172.29.87}.13:7946
      GOSSAMER_OPS_LISTEN: ${NETWORK:-172.29.87}.13:9464

  nginx:
    image: nginx:1.31
    restart: unless-stopped
    depends_on:
      node1: {condition: service_healthy}
      node2: {condition: service_healthy}
      node3: {condition: service_healthy}
    networks: {default: {ipv4_address: "${NETWORK:-172.29.87}.10"}}
    ports: ["${PUBLISH:-127.0.0.1:3000}:80"]
    volumes: ["./nginx/by-session.conf:/etc/nginx/shipped.conf:ro"]
    ulimits: {nofile: 65536}
    stop_signal: SIGTERM  # the image's SIGQUIT would wait for every WebSocket
    # The shipped file, with the addresses of these nodes.
    entrypoint:
      - sh
      - -c
      - >-
        sed 's/server 10\.0\.0\./server ${NETWORK:-172.29.87}.1/' /etc/nginx/shipped.conf > /run/nginx.conf &&
        exec nginx -c /run/nginx.conf -g 'daemon off;'

networks:
  default:
    ipam:
      config:
        - subnet: ${NETWORK:-172.29.87}.0/24
          ip_range: ${NETWORK:-172.29.87}.128/25  # other containers must not take the address of a stopped node

secrets:
  # Compose needs a file even while the Admin UI is off. It cannot make a secret of a variable for a read-only container.
  admin_ui_password: {file: "${ADMIN_UI_PASSWORD_FILE:-/dev/null}"}

volumes:
  secret:
  store-secret:
  database:
  state:  # the revoked users of backend mode, which the nodes share, and the vote of each node
