# The JVMs' ahead-of-time (AOT) caches, which keep the results of one start for later starts. With a cache, a service needs
# about 40% less CPU time to start, which shortens every reset of a cell with half a CPU.
#
# A cache is valid for one JDK and one jar at one path, which lib/NAME.aot.for records. QUEENCELL_AOT=0 disables the caches.

# Tenants are served while the tenant state restarts, so its cache would not repay the training.
AOT_UNITS=(broker proxy)
# JDK-8388703: cached adapters are machine code of the training's processor, and crash on another one.
AOT_FLAGS=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)

# aot_cache UNIT: where the unit's cache is or would be.
aot_cache() { printf '%s/lib/%s.aot' "$QUEENCELL_HOME" "$1"; }

# aot_inputs UNIT: what a cache is made for. A JVM compares the jar's size and time, and a JDK may be updated in place.
aot_inputs() {
  local cache
  cache=$(aot_cache "$1")
  stat -L -c '%n %s %Y' -- "${cache%.aot}.jar" "$QUEENCELL_JDK"/{release,lib/modules,lib/server/libjvm.so} 2>/dev/null || true
  cksum 2>/dev/null <"$QUEENCELL_JDK/release" || true
}

has_aot_cache() { [[ -s $(aot_cache "$1") && -f $(aot_cache "$1").for && $(<"$(aot_cache "$1").for") == "$(aot_inputs "$1")" ]]; }
aot_wanted() { [[ ${QUEENCELL_AOT:-1} != 0 ]] && { ! all has_aot_cache "${AOT_UNITS[@]}" || aot_lacks_tls; }; }

# aot_lacks_tls: whether the cell has TLS, and the proxy's cache was trained without. That cache serves until the next training.
aot_lacks_tls() { [[ -n ${QUEENCELL_TLS_CERT:-} && ! -s $(aot_cache proxy).tls ]]; }
