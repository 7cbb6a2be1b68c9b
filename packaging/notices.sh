# shellcheck shell=bash
# Licences and SBOM of a package: Maven's account of the jars, and the native parts, which Maven does not see.
# Sourced by build.sh.

# native_parts: NAME|VERSION|LICENCE|SOURCE|DEBIAN-PACKAGE, whose copyright file has the licence's text. The
# libraries come inside PostgreSQL's archive (BoringSSL inside Conscrypt's), which does not state their versions.
native_parts() {
  cat <<END
OpenJDK|$(sed -n 's/^JAVA_VERSION="\(.*\)"/\1/p' "$TREE/runtime/release")|GPL-2.0-only WITH Classpath-exception-2.0|https://openjdk.org|
PostgreSQL|$(sed -n 's:.*<embedded-postgres-binaries.version>\(.*\)\.[0-9]*<.*:\1:p' "$QUEENCELL_ROOT/pom.xml")|PostgreSQL|https://www.postgresql.org|libpq5
OpenSSL||OpenSSL|https://www.openssl.org|libssl1.1
BoringSSL||Apache-2.0|https://boringssl.googlesource.com/boringssl|
ICU||ICU|https://icu.unicode.org|libicu
libxml2||MIT|https://gitlab.gnome.org/GNOME/libxml2|libxml2
libxslt||MIT|https://gitlab.gnome.org/GNOME/libxslt|libxslt
liblzma||LicenseRef-public-domain|https://tukaani.org/xz|liblzma5
zlib||Zlib|https://zlib.net|zlib1g
ossp-uuid||MIT|http://www.ossp.org/pkg/lib/uuid|libossp-uuid
END
  if [[ -d $TREE/runtime/cxx ]]; then say 'gcc-libraries||GPL-3.0-or-later WITH GCC-exception-3.1|https://gcc.gnu.org|libstdc++6'; fi
}

write_notices() {
  local name version licence source package file folder=$TREE/licenses
  cp -R -- "$PACKAGING/target/licenses" "$folder"
  find "$folder" -type d -empty -delete
  ln -s ../runtime/legal "$folder/OpenJDK"
  printf '%s\n' 'sbom.json lists every part with its licence. The folders here hold the notices that came with the parts.' \
    'Native parts, their licences and their sources:' '' >"$folder/README"
  while IFS='|' read -r name version licence source package; do
    say "$name${version:+ $version}: $licence, $source" >>"$folder/README"
    for file in "/usr/share/doc/$package"*/copyright; do
      if [[ -n $package && -f $file ]]; then install -D -m 0644 -t "$folder/$name" -- "$file"; fi
    done
    printf '    {"type": "library", "name": "%s", %s"licenses": [{"expression": "%s"}], "externalReferences": [{"type": "website", "url": "%s"}]},\n' \
      "$name" "${version:+\"version\": \"$version\", }" "$licence" "$source"
  done < <(native_parts) >"$WORK/native.json"
  sed "/^  \"components\" : \[\$/r $WORK/native.json" "$PACKAGING/target/bom.json" >"$TREE/sbom.json"
  grep -q '"name": "OpenJDK"' "$TREE/sbom.json" || die "found no list of components in $PACKAGING/target/bom.json"
}
