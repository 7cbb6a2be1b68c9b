# The standard workloads (shapes), which make the results of different runs comparable.

shape_usage() {
  cat <<'END'
Standard workloads (shapes):
  s1  4 tenants × 8 partitions through the proxy, one message per push, explicit acknowledgement
  s2  like s1, but directly at the broker
  s3  batches of 100 over 100 partitions at the broker, with asynchronous acknowledgements
  s4  like s3, but with auto-ack; the order between consumers is not verified
  s5  a multi-stage pipeline (-mode cm) with 1,000 partitions and 12,000 connections; -rate-events sets its rate
  s6  a million partitions, created during the run
  s7  10,000 consumers in a long poll; at -rate 0.001 nothing is pushed
  s8  like s5, but with batched pushes, and pops that span many partitions
END
}

# shape NAME: sets SHAPE_OPTIONS (the loader's, without rate and durations), SHAPE_TARGET and
# SHAPE_TENANTS (how many it needs; 0 = none). Returns 1 when there is no such shape.
shape() {
  local -a cloud=(
    -mode cloud -tenants 4 -shared-queue -partitions 8 -push-batch 1 -producers-per-tenant 2
    -consumers-per-tenant 3 -pop-batch 50 -pop-wait -payload 256 -lease-time 30
  )
  local -a wide=(
    -mode openloop -partitions 100 -consumers 64 -push-batch 100 -pop-batch 1000 -pop-partitions 10
    -payload 256 -verify
  )
  SHAPE_TARGET=broker SHAPE_TENANTS=0
  case $1 in
    s1) SHAPE_OPTIONS=("${cloud[@]}" -target proxy) SHAPE_TARGET=proxy SHAPE_TENANTS=4 ;;
    s2) SHAPE_OPTIONS=("${cloud[@]}" -target broker) SHAPE_TENANTS=4 ;;
    s3) SHAPE_OPTIONS=("${wide[@]}" -manual-ack -ack-async) ;;
    s4) SHAPE_OPTIONS=("${wide[@]}") ;;
    s5) SHAPE_OPTIONS=(-mode cm -properties 1000) ;;
    s6) SHAPE_OPTIONS=(-mode openloop -partitions 1000000 -active-partitions 1000 -push-batch 100 -verify) ;;
    s7) SHAPE_OPTIONS=(-mode openloop -partitions 10000 -consumers 10000 -pop-wait -pop-timeout 30000 -push-batch 1 -verify) ;;
    s8) SHAPE_OPTIONS=(-mode cm -properties 1000 -gather -final-targeted=false -intermediate-targeted=false -workers 1 -pop-partitions 100) ;;
    *) return 1 ;;
  esac
}
