#!/usr/bin/env bash
# The bin/java of the JDK that quick-java.bash makes: the real JVM, started for a short life. It runs without
# the optimising compiler, and takes its classes from an archive: a linked one for the programs that
# seed-home.sh has run, and else one that an earlier JVM of the test run has left.
jdk=${0%/bin/java}
# Most start-up code never runs again, so compiling it early wastes CPU time.
flags=(-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5)

# An archive fits one jar in one place, so a jar with the bytes of a built one runs from the JDK's copy of that
# one. Each command of a jar has an archive. A cache of the product's own excludes an archive.
if [[ $* != *-XX:AOTCache* && " $* " =~ \ -(jar|cp)\ (.*/([a-z-]+\.jar))\ (([a-zA-Z.]+)\ )? ]]; then
  jar=${BASH_REMATCH[2]} copy=$jdk/jars/${BASH_REMATCH[3]} program=${BASH_REMATCH[3]}-${BASH_REMATCH[5]}
  if [[ " $* " =~ \ -mode\ ([a-z]+)\  ]]; then program+=${BASH_REMATCH[1]}; fi
  linked=$jdk/linked/$program.jsa archive=$jdk/archives/$EUID-$program
  if cmp -s -- "$jar" "$copy" 2>/dev/null; then
    set -- "${@/#"$jar"/"$copy"}"
    if [[ -e $linked ]]; then
      # A linked archive fits only the module options of its dump.
      flags+=("-XX:SharedArchiveFile=$linked" --enable-native-access=ALL-UNNAMED)
    elif [[ $jdk == */listing ]]; then
      flags+=("-XX:DumpLoadedClassList=$jdk/class-lists/$program")
    # The JVM that holds the lock writes the archive at its exit, unless there is a whole one.
    elif { exec {lock}>"$archive.lock" && flock -n "$lock"; } 2>/dev/null; then
      flags+=(-XX:+AutoCreateSharedArchive "-XX:SharedArchiveFile=$archive.jsa")
    elif [[ -s $archive.jsa ]]; then
      flags+=("-XX:SharedArchiveFile=$archive.jsa")
    fi
    flags+=("-Djavax.net.ssl.trustStore=$jdk/trusted.jks")
    # A command that sizes no heap would touch 100 MiB of fresh pages before its first collection.
    if [[ $* != *-Xm[sx]* && $* != *NewSize* ]]; then flags+=(-Xmn8m); fi
    # At its own address an archive is mapped without being rewritten.
    flags+=(-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0 '-Xlog:cds*=off,aot*=off')
  fi
fi
exec "$jdk/real/bin/java" "${flags[@]}" "$@"
