#!/usr/bin/env bash
# Packages the built jars. Every format holds the same tree: the scripts in the repository's layout, lib/ with the
# jars, and runtime/ with the Java runtime. The scripts detect that they run from a package by runtime/.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"
PACKAGING=$QUEENCELL_ROOT/packaging
for part in notices deb/pack image/pack; do
  # shellcheck source=/dev/null # each is checked on its own
  source "$PACKAGING/$part.sh"
done

# All of Java SE, since libraries reach for its parts by reflection, and the tools to look into a running JVM.
RUNTIME_MODULES=java.se,jdk.charsets,jdk.jcmd,jdk.jfr,jdk.management,jdk.naming.dns,jdk.net,jdk.security.auth,jdk.unsupported,jdk.zipfs

usage() {
  cat <<'END'
Usage: packaging/build.sh [OPTIONS] tar|deb|image…

Packages the jars that are already built. To build the jars, the licences and the SBOM first, run
`mvn -Pdist -DskipTests package -Ddist='WORDS'`, which then calls this script with WORDS as its arguments.

The script fails if a bundled component has no licence. Licence texts that are not in a jar come from Debian
packages, which apt-get downloads (see packaging/licenses.txt).

  --out DIR       the folder for the packages and SHA256SUMS  (default packaging/target/dist)
  --jmods DIR     package for another CPU architecture; DIR has the jmods of the same JDK release for it
  --base FILE     the image's base system: a tar archive with glibc, Bash and coreutils
                                                              (default: Debian 12, built by mmdebstrap)
  --version TEXT  the version in the packages' names          (default: the version in pom.xml)
  --trial         for tests: compress quickly, and leave out the licences and the SBOM

Example: packaging/build.sh tar deb
END
}

# link_runtime: sets ARCH, DEBIAN_ARCH, MACHINE and POSTGRES_ARCH, the four names of the processor.
link_runtime() {
  local runtime=$TREE/runtime said library sign
  said=$("$QUEENCELL_JDK/bin/jlink" -J-XX:TieredStopAtLevel=1 ${OPT_JMODS:+--module-path "$OPT_JMODS"} --add-modules "$RUNTIME_MODULES" \
    --no-header-files --no-man-pages --compress "zip-$LEVEL" --output "$runtime" 2>&1) || die "$said"
  # The field e_machine of the launcher's ELF header.
  case $(od -An -j18 -N1 -tx1 -- "$runtime/bin/java") in
    *3e) ARCH=x64 DEBIAN_ARCH=amd64 MACHINE=x86_64 POSTGRES_ARCH=amd64 POSTGRES_ARCHIVE=postgres-linux-x86_64.txz ;;
    *b7) ARCH=arm64 DEBIAN_ARCH=arm64 MACHINE=aarch64 POSTGRES_ARCH=arm64v8 POSTGRES_ARCHIVE=postgres-linux-arm_64.txz ;;
    *) die 'the JDK is neither for x64 nor for arm64, the only architectures with an embedded PostgreSQL' ;;
  esac
  # The tools' JVMs read one class archive, and the services', which have compact object headers, another.
  if [[ $MACHINE == "$HOSTTYPE" ]]; then
    for sign in - +; do "$runtime/bin/java" "-XX:${sign}UseCompactObjectHeaders" -Xshare:dump >/dev/null; done
  fi
  for library in /usr/{lib/"$MACHINE"-linux-gnu,"$MACHINE"-linux-gnu/lib}/lib{stdc++.so.6,gcc_s.so.1}; do
    if [[ -e $library ]]; then install -D -m 0644 -t "$runtime/cxx" -- "$library"; fi
  done
  cat -- "$runtime"/{release,lib/modules,lib/server/libjvm.so,lib/security/cacerts} | sha256sum | cut -c1-12 >"$runtime/id"
  NAME=queen-cell-$VERSION-linux-$ARCH
  STEP_NOTE="$ARCH, $(size_text "$runtime")"
}

# match_postgres JAR: a build holds the PostgreSQL of its own processor only. A package for another
# processor gets that processor's PostgreSQL from Maven instead.
match_postgres() {
  local version artifact said
  if grep -qaF -- "$POSTGRES_ARCHIVE" "$1"; then return 0; fi
  need_programs mvn
  version=$(sed -n 's:.*<embedded-postgres-binaries.version>\(.*\)<.*:\1:p' "$QUEENCELL_ROOT/pom.xml")
  artifact=io.zonky.test.postgres:embedded-postgres-binaries-linux-$POSTGRES_ARCH:$version
  said=$(mvn -B -q -N -f "$QUEENCELL_ROOT/pom.xml" dependency:unpack -Dartifact="$artifact" \
    -DoutputDirectory="$WORK/postgres" -DmarkersDirectory="$WORK/postgres" 2>&1) ||
    die "a package for $ARCH needs $artifact, which Maven could not fetch: ${said%%$'\n'*}"
  if grep -qaF postgres-linux- <("$QUEENCELL_JDK/bin/jar" -tf "$1"); then zip -qd "$1" 'postgres-linux-*.txz'; fi
  zip -qj0 "$1" "$WORK/postgres/$POSTGRES_ARCHIVE"
}

# copy_libraries: the Java libraries, as a Maven repository. A trial takes those that are built.
copy_libraries() {
  local version module artifact from to
  version=$(kit_version)
  for module in client client/spring-boot-starter client/junit; do
    artifact=${module/\//-} from=$QUEENCELL_ROOT/$module/target
    to=$TREE/maven/dev/queencell/$artifact/$version
    if [[ ! -f $from/$artifact-$version.jar || ! -f $from/.flattened-pom.xml ]]; then
      if [[ -n $OPT_TRIAL ]]; then continue; fi
      die "$module is not built for a package" 'mvn -Pdist -DskipTests package'
    fi
    install -D -m 0644 -t "$to" -- "$from/$artifact-$version"*.jar
    install -m 0644 -- "$from/.flattened-pom.xml" "$to/$artifact-$version.pom"
    # The extension takes the broker and PostgreSQL from lib/, so the package holds them once.
    if [[ $module == */junit ]]; then zip -qd "$to/$artifact-$version.jar" '*.jar'; fi
  done
}

# unlink_sources: a page's link to a file that the package lacks becomes its text, and that file's path in the sources.
unlink_sources() (
  local links page link target text whole
  cd -- "$TREE" || exit
  links=$(grep -roE --include='*.md' '\[[^]]*\]\([^):# ][^): ]*\)' .)
  while IFS=: read -r page link; do
    target=${link##*\(} target=${page%/*}/${target%%[#\)]*}
    if [[ -e $target ]]; then continue; fi
    text=${link%\]*} text="${text#\[} (\`$(realpath -m --relative-to=. -- "$target")\` in the sources)"
    whole=$(<"$page")
    say "${whole//"$link"/"$text"}" >"$page"
  done <<<"$links"
)

copy_product() {
  local one
  mkdir -- "$TREE"/{bin,lib}
  (cd -- "$QUEENCELL_ROOT" && cp -R --parents -- ./*.sh ./*.md LICENSE tools/*.sh tools/lib docs loader/README.md packaging/image/*.yaml "$TREE/")
  rm -f -- "$TREE"/tools/test-*.sh
  unlink_sources
  for one in "$TREE"/*.sh "$TREE"/tools/*.sh; do ln -sr -- "$one" "$TREE/bin/"; done
  for one in "${JAR_MODULES[@]}"; do cp -- "$(jar_path "$one")" "$TREE/lib/"; done
  match_postgres "$TREE/lib/cell.jar"
  copy_libraries
  say "$NAME" >"$TREE/RELEASE"
  if [[ -z $OPT_TRIAL ]]; then write_notices; fi
  chmod -R u+w,go-w,a+rX -- "$TREE"
}

pack_tar() {
  PACKED=$NAME.tar.gz
  tell_progress size_text "$WORK/$PACKED"
  tar -C "$WORK" --sort=name --owner=0 --group=0 --numeric-owner --transform "s/^tree/$NAME/S" -c tree | gzip "-n$LEVEL" >"$WORK/$PACKED"
}

# pack FORMAT: only a whole package reaches OUT.
pack() {
  "pack_$1"
  mv -f -- "$WORK/$PACKED" "$OUT/"
  STEP_NOTE="$OUT/$PACKED, $(size_text "$OUT/$PACKED")"
}

take_options 'out= jmods= base= version= trial' 3 "$@"
needed=(tar gzip zip sed grep find)
for format in "${WORDS[@]:-}"; do
  case $format in
    tar) ;;
    deb) needed+=(dpkg-deb) ;;
    image) if [[ -z $OPT_BASE ]]; then needed+=(mmdebstrap); fi ;;
    *) wrong_use "no format '$format'; it takes tar, deb or image" ;;
  esac
done
if [[ -z $OPT_TRIAL ]]; then needed+=(dpkg-deb xz); fi
need_programs "${needed[@]}"
VERSION=${OPT_VERSION:-$(kit_version)}
if [[ ! $VERSION =~ ^[0-9][A-Za-z0-9.-]{0,39}$ ]]; then wrong_use "--version is '$VERSION'; it takes up to 40 letters, digits, dots and dashes, a digit first"; fi
if [[ -n $OPT_JMODS && ! -f $OPT_JMODS/java.base.jmod ]]; then wrong_use "--jmods: '$OPT_JMODS' has no java.base.jmod"; fi
if [[ -n $OPT_BASE && ! -f $OPT_BASE ]]; then wrong_use "--base: there is no file '$OPT_BASE'"; fi
if [[ -z $OPT_TRIAL && ! -f $BOM ]]; then die 'licences and SBOM are not built' 'mvn -Pdist -DskipTests package'; fi
for module in "${JAR_MODULES[@]}"; do need_built "$module"; done
find_jdk jlink
make_out "${OPT_OUT:-$PACKAGING/target/dist}"
WORK=$(mktemp -d -p "$OUT")
trap 'rm -rf -- "$WORK"' EXIT
TREE=$WORK/tree LEVEL=$((OPT_TRIAL ? 1 : 6))
step 'link the Java runtime' link_runtime
step 'copy scripts, jars and documents' copy_product
for format in "${WORDS[@]}"; do step "pack the $format" pack "$format"; done
(cd -- "$OUT" && find . -maxdepth 1 -type f -name 'queen-cell*' -exec sha256sum {} + >SHA256SUMS)
