import { expect, test } from 'vitest';
import { canAffect, changedProducts } from './affected.js';

test.each([
  [['README.md', 'docs/races/rules.md'], []],
  [['src/kelpie/node.ts', 'invariants/index.ts', 'CHANGELOG.md'], ['kelpie']],
  [['src/servers/redis/redis.ts'], ['races']],
  [
    ['specs/wal/KelpieWAL.tla', 'runner/races/findings.ts'],
    ['kelpie', 'races'],
  ],
])('%j changes %j', (paths, products) => expect([...changedProducts(paths)]).toEqual(products));

test.each(['src/sim/random.ts', 'package.json', '.ci/run', 'tools/build.js'])('%s can affect everything', (path) =>
  expect(changedProducts(['src/kelpie/node.ts', path])).toBeUndefined(),
);

test.each([
  ['src/kelpie/wal/wal.test.ts', '', ['kelpie']],
  ['runner/races/kinds.test.ts', '', ['races']],
  ['src/node/fs/fs.test.ts', '', []],
  ['src/node/fs/fs.test.ts', "import { postgres } from '../../servers/index.js';", ['races']],
  ['src/sim/trace.test.ts', "import { catalogue } from '../../scenarios/kelpie-catalogue.js';", ['kelpie']],
  ['runner/commands/run.command.test.ts', '', ['kelpie']],
  ['runner/pages/pages.command.test.ts', "kelpie('races')", ['kelpie', 'races']],
  ['tools/manual/readme.command.test.ts', '', ['kelpie', 'races', 'none']],
])('%s with %j runs after a change of %j', (path, source, products) =>
  expect(['kelpie', 'races', 'none'].filter((product) => canAffect([product], { path, source }))).toEqual(products),
);
