/** Which runs `replay` makes of a saved failure, and what it says if they differ. */
// @module-tag slow
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  // Each worker thread that loads it leaves a file, and takes the next of the words in WAITS. 'pass' makes its runs pass, and 'exit' ends it.
  'app.sim.js': `import { readdirSync, writeFileSync } from 'node:fs';
    import { threadId } from 'node:worker_threads';
    import { simulation } from 'kelpie-dst';
    const { WAITS } = process.env;
    if (WAITS && threadId > 0) writeFileSync(WAITS + '/' + threadId, '');
    const wait = WAITS?.split(',')[readdirSync(WAITS).length - 1] ?? '1';
    if (wait === 'exit') process.exit(3);
    export default simulation('app', { faults: 'none' }, async (sim) => {
      await sim.sleep(Number(wait) || 0);
      sim.assert(wait === 'pass', 'it has waited');
    });`,
});
beforeAll(() => {
  project.shell('kelpie-dst storm --scenario ./app.sim.js --seeds 1 --workers 1 --no-shrink --out found');
});
afterAll(() => project.remove());

test.each([
  { waits: '1', outcome: 'reproduced', verdict: 'violation', threads: 1 },
  { waits: '2,pass', outcome: 'drifted', verdict: 'nondeterminism', threads: 2 },
  { waits: 'pass,2', outcome: 'drifted', verdict: 'nondeterminism', threads: 2 },
  { waits: 'exit,exit', outcome: 'changed', verdict: 'crash', threads: 2 },
])('a program whose threads wait $waits has $outcome, with $verdict', ({ waits, outcome, verdict, threads }) => {
  const marks = join(project.directory, waits);
  mkdirSync(marks);
  const { code, output } = project.shell(`WAITS=${waits} kelpie-dst replay found/failures/01-*.json --json 2>/dev/null`);
  expect(JSON.parse(output)).toMatchObject({ outcome, verdict });
  expect([code, readdirSync(marks).length]).toEqual([1, threads]);
});
