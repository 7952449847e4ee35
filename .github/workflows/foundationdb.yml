# The contract that the simulated database and the embedded store keep, on a real FoundationDB with one process.
name: foundationdb
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  contract:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      FDB_VERSION: 7.3.63
      # The server package writes it. With this variable the contract fails instead of being skipped.
      FDB_CLUSTER_FILE: /etc/foundationdb/fdb.cluster
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - name: Install and start FoundationDB
        working-directory: ${{ runner.temp }}
        run: |
          for part in clients server; do
            file="foundationdb-${part}_${FDB_VERSION}-1_amd64.deb"
            curl --fail --silent --show-error --location --retry 3 --remote-name \
              "https://github.com/apple/foundationdb/releases/download/${FDB_VERSION}/${file}"
            sudo dpkg --install "$file"
          done
          timeout 120 bash -c 'until fdbcli --timeout 10 --exec "status minimal" | grep "The database is available"; do sleep 2; done'
      - run: npm ci
      - name: Install the npm package, outside of the lock file
        run: |
          npm install --prefix "$RUNNER_TEMP/client" foundationdb@2.0.1
          ln -s "$RUNNER_TEMP/client/node_modules/foundationdb" node_modules/foundationdb
      - run: npx vitest run src/real/fdb-cluster.test.ts
      - if: failure()
        run: fdbcli --timeout 10 --exec "status details"
