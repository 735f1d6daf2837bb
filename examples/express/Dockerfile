# The chat on Alpine; see docs/node-deployment.md. Copy gossamer's two npm packages into the folder vendor, then:
#
#   docker build -t chat .
ARG BASE=node:26-alpine
FROM ${BASE}
ENV NODE_ENV=production WORKERS=3
# Both ports accept IPv4 and IPv6. With an empty host, Node also starts on a kernel without IPv6.
ENV HOST="" GOSSAMER_HOST_OPS_LISTEN=[::]:9400
# The sockets for `npx --no -- gossamer members` need a folder that is writable even on a read-only root.
ENV GOSSAMER_CLUSTER_CONTROL_DIR=/dev/shm/gossamer
WORKDIR /app

COPY package.json ./
RUN --mount=type=bind,source=vendor,target=/vendor \
    npm install --no-save --no-audit --ignore-scripts --cache /tmp/npm /vendor/*.tgz && rm -r /tmp/npm
COPY *.mjs ./
COPY web web

# This is the user node, by number, so that Kubernetes can verify runAsNonRoot. Any other user works too.
USER 1000:1000
# The cluster ports are not exposed, because `docker run -P` would publish them. They are 7946 and three more for each worker.
EXPOSE 3000
HEALTHCHECK --interval=10s --timeout=3s --start-period=20s CMD ["wget", "-qO-", "http://127.0.0.1:9400/readyz"]

# `exec` makes gossamer process 1, because npx or a shell may keep SIGTERM from it. The number of workers is explicit, because
# the cluster ports and the minimum of members depend on it.
ENTRYPOINT ["sh", "-c", "exec node_modules/.bin/gossamer run --workers \"$WORKERS\" app.mjs"]
