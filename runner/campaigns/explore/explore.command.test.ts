/** Tests the built `explore` command. */
// @module-tag slow
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fullOnly } from '../../../src/fixtures/effort.js';
import type { CaseFile } from '../../cases/case.js';
import { counterProject } from '../../fixtures/counter-project.js';
import { UserProject } from '../../fixtures/user-project.js';

const counter = counterProject();
const kelpie = (...args: readonly string[]) => counter.run(`kelpie-dst ${args.join(' ')}`);

interface Document {
  readonly verdict: string;
  readonly exhausted: boolean;
  readonly cutShort: string | null;
  readonly runs: number;
  readonly routes: number;
  readonly states: number;
  readonly beyond: number;
  readonly decisions: number;
  readonly wallMs: number;
  readonly traceHash: string | null;
  readonly saved?: string;
  readonly violations: readonly { readonly invariant: string }[];
}

test.each([
  ...fullOnly(['single-activation-race', 'racy-claim', 'single-activation']),
  ['kv-state-atomicity', 'kv-write-through', 'buffer-empty-when-idle'],
])('%s finds %s, and saves a case that replays with the same events', (scenario, bug, invariant) => {
  const { code, stdout } = kelpie('explore', '--scenario', scenario, '--bug', bug, '--json');
  expect(code).toBe(1);
  const found = JSON.parse(stdout) as Document;
  expect(found).toMatchObject({ verdict: 'violation', cutShort: 'failure', exhausted: false, saved: `${scenario}-${bug}.explored.json` });
  expect(found.violations[0]?.invariant).toBe(invariant);
  const file = JSON.parse(counter.read(found.saved ?? '')) as CaseFile;
  expect(file.expected.traceHash).toBe(found.traceHash);
  expect(kelpie('replay', found.saved ?? '')).toMatchObject({ code: 1, stdout: expect.stringMatching(/^reproduced: /m) as string });
});

test('exhausts a bound without a failure of the correct counter, equally with one worker and with two', { tags: 'full' }, () => {
  const [one, two] = ['1', '2'].map((workers) => {
    const { code, stdout } = kelpie('explore', '--depth', '8', '--workers', workers, '--json');
    expect(code).toBe(0);
    return { ...(JSON.parse(stdout) as Document), wallMs: 0 };
  });
  expect(one).toMatchObject({ verdict: 'pass', exhausted: true, cutShort: null });
  expect(one?.runs).toBe(one?.routes);
  expect(one?.runs).toBeGreaterThan(10);
  expect(one?.beyond).toBeGreaterThan(0);
  expect(two).toEqual(one);
  expect(existsSync(join(counter.directory, 'counter.explored.json'))).toBe(false);
});

test.each([
  ['old + 1', 1, 'counted 2'],
  ['1', 0, 'exhausted'],
])('varies the commits of a host that ends by itself and writes %s', { tags: 'full' }, (next, code, text) => {
  const project = new UserProject({
    'job.sim.js': `import { simulation, transact } from 'kelpie-dst';
      export default simulation('job', async (sim) => {
        const key = Uint8Array.of(1);
        const count = await sim.host('job', (host) => transact(host.database, async (transaction) => {
          const old = (await transaction.get(key))?.[0] ?? 0;
          transaction.set(key, Uint8Array.of(${next}));
          return ${next};
        })).finished;
        sim.assert(count === 1, 'counted ' + count);
      });`,
  });
  onTestFinished(() => project.remove());
  expect(project.shell('npx kelpie-dst explore --workers 1')).toMatchObject({ code, output: expect.stringContaining(text) });
});

test.each([
  [500, ['never-checked/forgotten']],
  [1_500, ['explore/timeout', 'never-checked/forgotten']],
])('lists the caveats of its runs, and says if a run of %i ms outlasts timeoutMs', { tags: 'full' }, (ms, ids) => {
  const project = new UserProject({
    'slow.sim.js': `import { simulation } from 'kelpie-dst';
      export default simulation('slow', { timeoutMs: 1_000 }, async (sim) => {
        void sim.eventually('forgotten', () => false, { withinMs: 9_000 }).catch(() => {});
        await sim.sleep(${ms});
      });`,
  });
  onTestFinished(() => project.remove());
  expect(project.shell('npx kelpie-dst explore --workers 1').output).toMatch(
    /caveat in \d+ runs?: The check 'forgotten' was never decided/,
  );
  const { output } = project.shell('npx kelpie-dst explore --workers 1 --json');
  expect(JSON.parse(output)).toMatchObject({ caveats: ids.map((id) => ({ id })) });
});
