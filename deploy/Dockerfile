# The gossamer program on Debian; see docs/containers.md. From the top of the repository:
#
#   docker build -f deploy/Dockerfile -t gossamer .
#   docker build -f deploy/Dockerfile -t gossamer --build-arg PACKAGE=prebuilt .    # after deploy/package.sh

# A prebuilt package must come from the same release of the distribution.
ARG BASE=debian:bookworm-slim
# The stage that supplies the package: compiled or prebuilt. The other one does not run.
ARG PACKAGE=compiled
# Its program installs the compiler and the other tools, which are newer than Debian's.
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2.9.0

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS compiled
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY --from=micromamba /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
WORKDIR /src
COPY deploy/toolchain.sh deploy/
RUN deploy/toolchain.sh --install /opt/toolchain
ENV PATH=/opt/toolchain/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
COPY . .
RUN package=$(deploy/package.sh) && mkdir /package && cp "$package" /package/

# For a system that cannot run deploy/package.sh: --target files --output build/package
FROM compiled AS packed
RUN deploy/package.sh --npm && mkdir /files && cp build/package/*.deb build/package/*.tgz build/package/*.tar.gz* /files/

FROM scratch AS files
COPY --from=packed /files /

FROM scratch AS prebuilt
COPY build/package/gossamer_*.deb /package/

# buildah 1.28 ignores the default above when it decides which stages to skip.
FROM ${PACKAGE:-compiled} AS package

FROM ${BASE}
# ca-certificates is for rediss://, and for hooks and key sets over https.
# One retired package source fails the update, so the installation decides.
# The defaults are in a file, because variables would win over a user's own file. They open the chat, which has no login, to all
# addresses of the container; whoever publishes its port decides who reaches it.
RUN --mount=type=bind,from=package,source=/package,target=/package \
    set -- /package/*.deb \
 && if [ $# -ne 1 ]; then echo "keep only one package in build/package, not: $*" >&2; exit 1; fi \
 && { apt-get -qq update || echo "apt-get update failed; installing anyway" >&2; } \
 && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends ca-certificates "$1" \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb \
      /var/cache/debconf/*-old /var/lib/dpkg/*-old /var/log/apt/*.log /var/log/dpkg.log \
 && groupadd --gid 65532 gossamer \
 && useradd --uid 65532 --gid 65532 --no-log-init --home-dir /nonexistent --shell /usr/sbin/nologin gossamer \
 && install -d -o 65532 -g 65532 /var/lib/gossamer \
 && mkdir -p /etc/gossamer \
 && printf '%s\n' 'host = "::"' 'web_dir = "/usr/share/gossamer/web"' 'client_dir = "/usr/share/gossamer/client"' \
      > /etc/gossamer/gossamer.toml
ENV GOSSAMER_CONFIG=/etc/gossamer/gossamer.toml
# A program of your own in this image needs the libstdc++ of gossamer's package.
ENV LD_LIBRARY_PATH=/usr/lib/gossamer

# For revoked users, unless cluster_state_dir is set. A new volume takes the owner of this folder.
ENV STATE_DIRECTORY=/var/lib/gossamer
VOLUME /var/lib/gossamer

# By number, so that Kubernetes can verify runAsNonRoot.
USER 65532:65532
EXPOSE 3000

# Asks /healthz at the operators' address. Bash does that without a further package.
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s --retries=3 CMD ["bash", "-c", \
  "at=${GOSSAMER_OPS_LISTEN:-127.0.0.1:9464}; host=${at%:*}; exec 3<> /dev/tcp/${host//[][]/}/${at##*:} && \
   printf 'GET /healthz HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && \
   read -r -t 2 _ status _ <&3 && echo $status && [[ $status == 200 ]] || exit 1"]

ENTRYPOINT ["/usr/bin/gossamer"]
