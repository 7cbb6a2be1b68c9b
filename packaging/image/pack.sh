# shellcheck shell=bash
# The container image, made without an engine: an OCI archive of two layers, a system and the services.
# Sourced by build.sh.

IMAGE_USER=10001
OCI=application/vnd.oci.image

pack_image() {
  local base=${OPT_BASE:-$WORK/base.tar} system services config manifest
  if [[ -z $OPT_BASE ]]; then make_base "$base"; fi
  make_services_layer "$WORK/services.tar"
  mkdir -p -- "$WORK/oci/blobs/sha256"
  system=$(gzip "-n$LEVEL" <"$base" | add_blob)
  services=$(gzip "-n$LEVEL" <"$WORK/services.tar" | add_blob)
  config=$(image_config "$base" "$WORK/services.tar" | add_blob)
  manifest=$(printf '{"schemaVersion": 2, "mediaType": "%s", "config": {%s}, "layers": [{%s}, {%s}]}' "$OCI.manifest.v1+json" \
    "$(descriptor config.v1+json "$config")" "$(descriptor layer.v1.tar+gzip "$system")" "$(descriptor layer.v1.tar+gzip "$services")" | add_blob)
  printf '{"schemaVersion": 2, "manifests": [{%s, "annotations": {"org.opencontainers.image.ref.name": "%s", "io.containerd.image.name": "%s"}}]}' \
    "$(descriptor manifest.v1+json "$manifest")" "$VERSION" "localhost/queen-cell:$VERSION" >"$WORK/oci/index.json"
  say '{"imageLayoutVersion": "1.0.0"}' >"$WORK/oci/oci-layout"
  # Docker's classic image store reads this file instead of the index.
  printf '[{"Config": "blobs/sha256/%s", "RepoTags": ["localhost/queen-cell:%s"], "Layers": ["blobs/sha256/%s", "blobs/sha256/%s"]}]' \
    "$config" "$VERSION" "$system" "$services" >"$WORK/oci/manifest.json"
  PACKED=$NAME.image.tar
  tar -C "$WORK/oci" --owner=0 --group=0 -cf "$WORK/$PACKED" oci-layout index.json manifest.json blobs
}

# shellcheck disable=SC2016 # $1 is the hook's
make_base() {
  as_caller mmdebstrap --variant=essential "--architectures=$DEBIAN_ARCH" '--dpkgopt=path-exclude=/usr/share/'{man,locale,info}'/*' \
    '--customize-hook=rm -f "$1/etc/hostname" "$1/etc/resolv.conf"' bookworm "$1" >"$WORK/base.log" 2>&1 </dev/null ||
    die_with_log 'mmdebstrap failed' "$WORK/base.log" "$SCRIPT -h"
}

# make_services_layer TAR: the tree without PostgreSQL and without what measures.
make_services_layer() {
  local root=$WORK/services copy=$WORK/services/usr/lib/queencell
  mkdir -p -- "$root"/{usr/lib,var/lib/queencell}
  cp -a -- "$TREE" "$copy"
  rm -rf -- "${copy:?}"/{bin,client,docs,loader,packaging,runtime/cxx,lib/{loader,measure}.jar} "$copy"/{,tools/}*.sh "$copy"/*.md
  # The entry point shows the help of these two.
  cp -a -- "$TREE"/tools/{tenant,queue}.sh "$copy/tools/"
  zip -qd "$copy/lib/cell.jar" 'postgres-linux-*.txz'
  install -D -- "$PACKAGING/image/entrypoint.sh" "$root/usr/bin/queencell"
  tar -C "$root" --sort=name --numeric-owner --owner=0 --group=0 -cf "$1" usr
  tar -C "$root" --numeric-owner "--owner=$IMAGE_USER" "--group=$IMAGE_USER" -rf "$1" var/lib/queencell
}

# image_config SYSTEM.tar SERVICES.tar
image_config() {
  cat <<END
{
  "architecture": "$DEBIAN_ARCH", "os": "linux", "created": "$(date -u +%FT%TZ)",
  "config": {
    "User": "$IMAGE_USER:$IMAGE_USER", "Entrypoint": ["/usr/bin/queencell"], "WorkingDir": "/var/lib/queencell",
    "Env": [
      "PATH=/usr/lib/queencell/runtime/bin:/usr/bin:/bin", "LANG=C.UTF-8", "MALLOC_ARENA_MAX=2",
      "QUEEN_BIND_ADDR=0.0.0.0", "QUEEN_PROXY_BIND_ADDR=0.0.0.0", "QUEENCELL_STATE_BIND_ADDR=0.0.0.0",
      "QUEENCELL_PROXY_ADMIN_BIND_ADDR=0.0.0.0", "PG_PORT=5432", "PXDB_PORT=5432",
      "FILE_BUFFER_DIR=/var/lib/queencell/broker", "QUEEN_PROXY_SPOOL_DIR=/var/lib/queencell/proxy"
    ],
    "Volumes": {"/var/lib/queencell": {}},
    "Labels": {"org.opencontainers.image.title": "Queen Cell", "org.opencontainers.image.version": "$VERSION"}
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest "$1")", "sha256:$(digest "$2")"]},
  "history": [{"created_by": "the system"}, {"created_by": "$NAME"}]
}
END
}

digest() { sha256sum <"$1" | cut -c1-64; }

# add_blob < BYTES: prints their digest.
add_blob() {
  local sum
  cat >"$WORK/blob" && sum=$(digest "$WORK/blob") && mv -- "$WORK/blob" "$WORK/oci/blobs/sha256/$sum" && say "$sum"
}

# descriptor TYPE DIGEST
descriptor() { printf '"mediaType": "%s.%s", "digest": "sha256:%s", "size": %d' "$OCI" "$1" "$2" "$(stat -c %s -- "$WORK/oci/blobs/sha256/$2")"; }
