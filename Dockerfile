# A cell for development, with a tenant and an API key: docs/developers/local-cell.md.
# The image for production is made by packaging/build.sh.
ARG BASE=debian:13-slim

FROM $BASE AS build
RUN apt-get update && apt-get install -y --no-install-recommends openjdk-25-jdk-headless ca-certificates curl xz-utils zip
WORKDIR /src
COPY . .
# Debian's Maven is too old.
RUN tests/install-toolchain.sh
# Maven picks the PostgreSQL of this stage's processor.
RUN --mount=type=cache,target=/var/cache/maven \
    tools/lib/proxied-maven.sh /var/cache/queencell/maven/bin/mvn -B -T2 --no-transfer-progress -Dmaven.repo.local=/var/cache/maven \
      -Dmaven.test.skip=true -Pdist -pl packaging -am package \
 && mkdir /package && tar -xzf packaging/target/dist/*.tar.gz -C /package --strip-components=1

FROM $BASE
COPY --from=build /package /opt/queencell
# initdb needs its user in /etc/passwd. The file dev-image lets the proxy listen on all addresses.
RUN useradd --uid 10001 --user-group --no-create-home --home-dir /var/cache/queencell queencell \
 && install -d -o queencell -g queencell /var/lib/queencell /var/cache/queencell \
 && touch /opt/queencell/dev-image
ENV PATH=/opt/queencell/bin:$PATH QUEENCELL_HOME=/var/lib/queencell QUEENCELL_CACHE=/var/cache/queencell
USER 10001:10001
# Unpacks PostgreSQL and archives the JVMs' classes. The cell of this step is deleted, with its secrets.
RUN QUEENCELL_PATIENCE=10 vm-cell.sh dev --prepare
EXPOSE 6711
HEALTHCHECK --interval=2s --timeout=15s --start-period=3m --retries=5 CMD ["/opt/queencell/tools/lib/dev-health.sh"]
ENTRYPOINT ["/opt/queencell/vm-cell.sh", "dev"]
