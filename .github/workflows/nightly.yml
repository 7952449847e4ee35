# Every night a hundred thousand seeds, over eight machines, more in the other profiles, the known bugs on new seeds, and the full test suite.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "names=$(bash .ci/full --list | jq --raw-input . | jq --slurp --compact-output .)" >> "$GITHUB_OUTPUT"

  full:
    needs: parts
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The part `upgrades` builds the previous release from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # Ubuntu keeps ordinary users from the namespaces that bubblewrap and Chromium need.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # For MySQL and MongoDB.
      - uses: mamba-org/setup-micromamba@v3
      - run: bash .ci/full "${{ matrix.part }}"
        env:
          NODE_LINE: 26

  bugs:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Other seeds every night. One storm may miss a rare bug by chance, so three of five must find it.
      - run: npx kelpie-dst bugs --default-storm 1000 --from "${{ github.run_id }}00000" --storms 5

  storm:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      # What one machine finds does not keep the others from looking.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Other seeds every night, the same on all machines of one night.
      - run: npx kelpie-dst storm --seeds 100000 --from "${{ github.run_id }}00000" --shard "${{ matrix.shard }}/8" --budget 3h --out found
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: storm-${{ matrix.shard }}
          path: found

  # With `storm`, these are all the profiles that Kelpie must survive.
  profiles:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        profile: [none, calm, all]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx kelpie-dst storm --seeds 10000 --from "${{ github.run_id }}00000" --profile "${{ matrix.profile }}" --budget 90m --out found
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: storm-${{ matrix.profile }}
          path: found
