// @module-tag slow
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { counterProject } from '../../fixtures/counter-project.js';

const project = counterProject();
/** The counter with a coverage target that no run reaches. */
project.write({
  'targets.ts': `import config from './kelpie-dst.config.js';
    export default { ...config.scenarios[0], id: 'targets', means: { settings: [], subsystems: { counting: ['counter.counted'] }, api: ['reset'] } };`,
});

const kelpie = (line: string) => project.run(`kelpie-dst ${line}`);
const reportOf = (line: string) => ({ ...JSON.parse(kelpie(`${line} --json`).stdout), wallMs: 0, seedsPerSecond: 0 });

test('a guided storm does not depend on its workers, and its failures replay from their files', { tags: 'full' }, () => {
  const storm = 'storm --scenario ./targets.ts --bug no-sync --seeds 200 --no-shrink';
  const report = reportOf(`${storm} --guided 80 --workers 1 --out one`);
  expect(report.guidedRuns).toBeGreaterThan(20);
  expect(report.untried.api).toEqual(['reset']);
  expect(reportOf('report one')).toEqual(report);
  const other = reportOf(`${storm} --guided 80 --workers 2 --out two`);
  expect(JSON.stringify(other).replaceAll('two/', 'one/')).toBe(JSON.stringify(report));
  const [file] = readdirSync(join(project.directory, 'one', 'guided'));
  expect(reportOf(`replay one/guided/${file}`).outcome).toBe('reproduced');
  expect(kelpie(`${storm} --out one --resume`)).toMatchObject({ code: 2, stderr: expect.stringContaining('has guided 80') });
  project.write({ 'two/results.jsonl': project.read('two/results.jsonl').replace(/[^\n]*\n$/, '') });
  expect(reportOf(`${storm} --guided 80 --workers 1 --out two --resume`)).toMatchObject({ seeds: 200, notRun: 0 });
});
