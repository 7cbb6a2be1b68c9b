name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: Seed of the randomised tests; empty for the fixed one

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # Pushes and pull requests use the fixed seed. The nightly run's id is a new seed.
  QUEENCELL_TEST_SEED: ${{ github.event_name == 'schedule' && github.run_id || inputs.seed }}

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 180 || 75 }}
    # .ci/run installs Debian's packages. Its tests make control groups, mounts and network namespaces.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged --cgroupns host
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: git config --system --add safe.directory "$PWD"
      # The nightly run is the whole of tests/all.sh.
      - run: .ci/run ${{ github.event_name == 'schedule' && '--all' || '' }}
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: test-logs
          path: target/test-logs

  testcontainers:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Integration tests of the two services with a database, on PostgreSQL's official image
        run: >-
          mvn -B verify -pl broker,state-db -am -Dqueencell.pg=testcontainers
          -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # The packages take libraries from the system that builds them, and must run on Debian 12.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: apt-get update && apt-get install -y --no-install-recommends maven mmdebstrap zip
      - run: mvn -B -Pdist -DskipTests package -Ddist='tar deb image'
      - uses: actions/upload-artifact@v5
        with:
          name: packages
          path: packaging/target/dist
          if-no-files-found: error
