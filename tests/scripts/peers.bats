#!/usr/bin/env bats
# How tests/bench/peers/shapes.py judges its runs. No server starts.

load kit

@test "the comparison of shapes finds the capacity of a simulated queue" {
  python3 -B "$ROOT/tests/bench/peers/shape_results_test.py"
}
