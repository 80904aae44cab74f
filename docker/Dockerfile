# Builds Moldau from this tree and keeps the binary alone; docs/start/containers.md says how to use it:
#   docker build -f docker/Dockerfile --build-arg MOLDAU_COMMIT=$(git rev-parse --short HEAD) -t moldau .
# With `--build-context binary=DIR` nothing is compiled, and the image gets DIR/moldau, a build for Debian 12.

# Any Debian 12.
ARG BASE=debian:12-slim

FROM $BASE AS binary
# It installs the compiler, CMake and Python, because those of Debian 12 are too old.
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
WORKDIR /sources
# A layer of its own, so that a change of the sources installs nothing again.
COPY dev .
COPY packaging/toolchain packaging/
RUN ./dev setup
COPY . .
ARG MOLDAU_COMMIT
RUN ./dev build release moldau && strip -o /moldau build/release/moldau

FROM $BASE
RUN apt-get update && apt-get install -y --no-install-recommends \
      libzstd1 liblz4-1 zlib1g libssl3 libcurl4 libgssapi-krb5-2 \
      ca-certificates netcat-openbsd \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 999 --home /var/lib/moldau --create-home moldau
# The data directories of this and other images. Compose files choose all kinds of users, and new volumes copy these rights.
RUN install -d -o moldau -m 777 /var/lib/moldau /var/lib/kafka /var/lib/kafka/data /opt/kafka /bitnami /bitnami/kafka \
      /bitnami/kafka/data /tmp/kraft-combined-logs /tmp/kafka-logs
COPY --from=binary /moldau /usr/local/bin/moldau
COPY docker/entrypoint /usr/local/bin/moldau-entrypoint
COPY docker/confluent /etc/confluent/docker
COPY docker/zookeeper-server-start /usr/local/bin/
COPY docker/install-aliases /usr/local/sbin/
# Testcontainers edits Confluent's scripts as the container's user. `moldau version` fails if a library is missing.
RUN install-aliases / && chown -R moldau /etc/confluent/docker && moldau version
# By its number, because Kubernetes cannot tell from a name that it is not root.
USER 999
VOLUME /var/lib/moldau
EXPOSE 9092 9644
ENTRYPOINT ["moldau-entrypoint"]
