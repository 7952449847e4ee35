# The gate of a change: .ci/run, fixed seeds and saved cases. nightly.yml runs new seeds, so an old, rare bug blocks no change.
name: ci
on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # Ubuntu keeps ordinary users from the namespaces that bubblewrap and Chromium need.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # For MySQL and MongoDB.
      - uses: mamba-org/setup-micromamba@v3
      - run: bash .ci/run

  storm:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          # The commit itself, not what it would be merged to, so that a clone can repeat its seeds.
          ref: ${{ github.event.pull_request.head.sha || github.sha }}
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx kelpie-dst spec install-tlc
      - run: npx kelpie-dst storm --seeds 1000 --tlc --out found
      - run: for case in scenarios/fixtures/*.case.json; do npx kelpie-dst replay "$case" --tlc; done
      - uses: actions/upload-artifact@v7
        # Also after a failure: that is what it is kept for.
        if: always()
        with:
          name: storm
          path: found

  # Advice, never a gate: many survivors are equivalent.
  mutants:
    if: github.event_name == 'pull_request'
    continue-on-error: true
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          # The merge commit, and the branch that it is merged into.
          fetch-depth: 2
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run --silent mutants -- --since HEAD^1 | sed 's/^/    /' | tee -a "$GITHUB_STEP_SUMMARY"

  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          # Exact, because the runs of programs depend on it.
          node-version: 26.15.1
          cache: npm
      - run: npm ci && npx kelpie-dst run --seed 42
      - run: node .ci/platform-hashes.js | tee hashes.txt
      - uses: actions/upload-artifact@v7
        with:
          name: hashes-${{ matrix.os }}
          path: hashes.txt

  same-hashes:
    needs: platforms
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: hashes-*
      - run: diff --from-file hashes-{ubuntu,macos,windows}-latest/hashes.txt
