#!/usr/bin/env bats
# The rules of docs/monitoring/alerts.yml on made-up series. Needs promtool (the package prometheus).

load kit

@test "alerts fire for new trouble, and not for old dead letters after a take-over" {
  if ! command -v promtool >/dev/null; then skip 'promtool is not installed'; fi
  promtool test rules "$BATS_TEST_DIRNAME/alerts.test.yml"
}
