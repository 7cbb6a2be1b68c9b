#!/usr/bin/env bats
# How the benchmarks in tests/bench/peers and tests/bench/workers judge their runs. No cell starts.

load kit

@test "the comparison of shapes finds the capacity of a simulated queue" {
  python3 -B "$ROOT/tests/bench/peers/shape_results_test.py"
}

@test "the comparison of single sends divides the points of each round" {
  python3 -B "$ROOT/tests/bench/peers/sends_test.py"
}

@test "the comparison of workers divides by the best peer, and by other checkouts" {
  python3 -B "$ROOT/tests/bench/workers/figures_test.py"
}

@test "the relay of the workers' benchmark delays bytes, and changes nothing else" {
  python3 -B "$ROOT/tests/bench/workers/relay_test.py"
}
