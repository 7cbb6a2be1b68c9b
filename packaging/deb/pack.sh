# shellcheck shell=bash
# The Debian package: the tree in /usr/lib/queencell, its scripts on the PATH, and a unit for cells that last.
# Sourced by build.sh.

pack_deb() {
  local root=$WORK/deb from=$PACKAGING/deb release=${VERSION//-/\~} script command
  mkdir -p -- "$root"/usr/{bin,lib}
  cp -al -- "$TREE" "$root/usr/lib/queencell"
  for script in "$TREE"/bin/*.sh; do
    script=${script##*/} command=queencell-${script%.sh}
    ln -s -- "../lib/queencell/bin/$script" "$root/usr/bin/${command%-vm-cell}"
  done
  install -D -m 0644 -t "$root/usr/lib/systemd/system" -- "$from/queencell@.service"
  install -d -- "$root/etc/queencell"
  install -D -m 0644 -t "$root/usr/share/queen-cell" -- "$from/default.env"
  install -D -m 0644 -- "$TREE/LICENSE" "$root/usr/share/doc/queen-cell/copyright"
  if [[ -d $TREE/licenses ]]; then ln -s -- ../../../lib/queencell/licenses "$root/usr/share/doc/queen-cell/"; fi
  for script in postinst prerm postrm; do install -D -- "$from/$script.sh" "$root/DEBIAN/$script"; done
  cat >"$root/DEBIAN/control" <<END
Package: queen-cell
Version: $release
Architecture: $DEBIAN_ARCH
Maintainer: The Queen Cell project
Installed-Size: $(($(size_mb "$root") * 1024))
Depends: bash (>= 5), libc6 (>= $(needed_glibc)), libstdc++6, passwd
Recommends: systemd
Section: net
Priority: optional
Description: message queue on PostgreSQL for many tenants
 Broker, proxy, tenant state and load generator, with their own Java runtime
 and PostgreSQL.
END
  PACKED=queen-cell_${release}_$DEBIAN_ARCH.deb
  dpkg-deb --root-owner-group -Zgzip "-z$LEVEL" --build "$root" "$WORK/$PACKED" >/dev/null
}

# needed_glibc: PostgreSQL asks for 2.27, and a distribution's own JDK may ask for more.
needed_glibc() {
  { say GLIBC_2.27 && grep -aoh 'GLIBC_2\.[0-9]*' "$TREE"/runtime/lib/{,server/}*.so; } | sort -V | tail -n 1 | cut -d_ -f2
}
