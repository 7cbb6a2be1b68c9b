name: CI

on:
  push:
    branches: [main]
    tags: ["v[0-9]*"]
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
  # Links a published image to this repository.
  SOURCE_LABEL: org.opencontainers.image.source=${{ github.server_url }}/${{ github.repository }}

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && 180 || 120 }}
    # .ci/run installs Debian's packages. Its tests make control groups, mounts and network namespaces.
    container:
      image: python:3.15-bookworm
      options: --init --privileged --cgroupns host
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: git config --system --add safe.directory "$PWD"
      # The nightly run and a release run the whole of tests/all.sh.
      - run: .ci/run ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && '--all' || '' }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: target/test-logs

  testcontainers:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: tests/install-toolchain.sh && echo ~/.cache/queencell/maven/bin >>"$GITHUB_PATH"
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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: apt-get update && apt-get install -y --no-install-recommends mmdebstrap zip
      - run: tests/install-toolchain.sh && echo /var/cache/queencell/maven/bin >>"$GITHUB_PATH"
      - run: mvn -B -Pdist -DskipTests package -Ddist='tar deb image'
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: packaging/target/dist
          if-no-files-found: error

  # The build starts a cell, so each processor's image is built on that processor.
  dev-image:
    if: github.ref_type == 'tag' || github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: |
          docker build --label "$SOURCE_LABEL" -t "queen-cell-dev:$ARCH" .
          docker save -o "$RUNNER_TEMP/$ARCH.tar" "queen-cell-dev:$ARCH"
      - uses: actions/upload-artifact@v7
        with:
          name: dev-image-${{ matrix.arch }}
          path: ${{ runner.temp }}/${{ matrix.arch }}.tar
          if-no-files-found: error

  publish:
    if: github.ref_type == 'tag' && github.event_name == 'push'
    needs: [tests, testcontainers, packages, dev-image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check that the tag names the version of the sources
        run: test "$(./vm-cell.sh --version)" = "Queen Cell ${GITHUB_REF_NAME#v}"
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - uses: actions/download-artifact@v8
        with:
          pattern: dev-image-*
          merge-multiple: true
          path: dev-images
      # Lock files hold the libraries' checksums, so the release has the very files that a cell serves.
      - name: Collect the packages and the libraries
        run: |
          mkdir release tree
          cp dist/*.tar.gz dist/*.deb release/
          tar -xzf dist/*.tar.gz -C tree --strip-components=1
          tar -czf "release/queencell-${GITHUB_REF_NAME#v}-maven.tar.gz" -C tree maven
          QUEENCELL_AOT=0 tree/vm-cell.sh dev -- bash -e -o pipefail <<'END'
          libraries=$QUEEN_URL/console/libraries
          curl -fsS "$libraries/index.json" | jq -er '.python, .typescript' | xargs -I {} curl -fsS -o release/{} "$libraries/{}"
          END
          cd release && sha256sum -- * >../SHA256SUMS && mv ../SHA256SUMS .
      - name: Push both images
        run: |
          version=${GITHUB_REF_NAME#v} image=ghcr.io/${GITHUB_REPOSITORY,,} parts=()
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker load -i dist/*.image.tar
          docker build --label "$SOURCE_LABEL" -t "$image:$version" - <<<"FROM localhost/queen-cell:$version"
          docker push "$image:$version"
          for arch in amd64 arm64; do
            parts+=("$image-dev:$version-$arch")
            docker load -i "dev-images/$arch.tar"
            docker tag "queen-cell-dev:$arch" "${parts[-1]}"
            docker push "${parts[-1]}"
          done
          docker buildx imagetools create --tag "$image-dev:$version" "${parts[@]}"
          # A version with a hyphen is a pre-release.
          if [[ $version != *-* ]]; then
            docker tag "$image:$version" "$image:latest"
            docker push "$image:latest"
            docker buildx imagetools create --tag "$image-dev:latest" "${parts[@]}"
          fi
      # The release may exist: its web form creates the tag, and a job can be run again.
      - name: Attach the files to the release
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --title "Queen Cell ${GITHUB_REF_NAME#v}" \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          gh release upload --clobber "$GITHUB_REF_NAME" release/*
