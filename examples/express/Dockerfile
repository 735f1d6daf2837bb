# The chat on Alpine; see docs/node-deployment.md. Copy gossamer's two npm packages into the folder vendor, then:
#
#   docker build -t chat .
ARG BASE=node:24-alpine
FROM ${BASE}
ENV NODE_ENV=production HOST=0.0.0.0 GOSSAMER_HOST_OPS_LISTEN=0.0.0.0:9400
# The sockets for `npx --no -- gossamer members` need a folder that is writable even on a read-only root.
ENV GOSSAMER_CLUSTER_CONTROL_DIR=/dev/shm/gossamer
WORKDIR /app

COPY package.json ./
RUN --mount=type=bind,source=vendor,target=/vendor \
    npm install --no-save --no-audit --ignore-scripts --cache /tmp/npm /vendor/*.tgz && rm -r /tmp/npm
COPY *.mjs ./
COPY web web

# This is the user node, by number, so that Kubernetes can verify runAsNonRoot.
USER 1000:1000
EXPOSE 3000
HEALTHCHECK --interval=10s --timeout=3s --start-period=20s CMD ["wget", "-qO-", "http://127.0.0.1:9400/readyz"]

# Node itself is process 1, because npm or a shell may keep SIGTERM from it.
ENTRYPOINT ["node", "-r", "socket.io-gossamer/register", "server.mjs"]
