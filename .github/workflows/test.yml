# Runs .ci/run: its fixed set for each change, and everything nightly. See docs/design/testing.md.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts || '["ci"]' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: echo "parts=[$(./lux9 test --all --list | sed -n 's/^Part \([0-9]*\):.*/\1/p' | paste -sd,)]" >>"$GITHUB_OUTPUT"

  test:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    # Longer than the limits of single jobs, at which .ci/run names the job that hangs.
    timeout-minutes: 120
    runs-on: ubuntu-24.04
    container:
      # Debian, because tests boot its kernel packages and drive its Chromium. This image also has git and cargo.
      image: rust:1-bookworm
      # Tests mount file systems and make network namespaces as root. The init process reaps detached nodes.
      options: --privileged --init --shm-size 2g
      # Keeps the files of tests off the container's overlay file system.
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          # Compatibility tests unpack the released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      # .ci/run installs the S3 servers and Prometheus with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - name: Allow user namespaces for sandboxes, which the runner's kernel restricts
        run: echo 0 >/proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - name: Give the checkout and the home to root, as git and pip require
        run: chown -R root:root . "$HOME"
      - if: matrix.part == 'ci'
        run: .ci/run
      - if: matrix.part != 'ci'
        run: .ci/run --all --part ${{ matrix.part }}

  # Advisories appear without any change here, so they must not fail a pull request.
  audit:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ./lux9 task suite audit
