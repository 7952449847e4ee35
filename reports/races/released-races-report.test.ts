import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';

const COMMON = `
  import type { RacesReport, WholeRacesReport } from ${JSON.stringify(join(import.meta.dirname, 'released-races-report.js'))};
  const counts = { requests: 1, pairs: 1, interleavings: 1, onTwoInstances: 1, limits: 1, crashPoints: 1, lostResponses: 1, triples: 1, runs: 1 };
  const rest = { file: 'a', seed: 0, verdict: 'pass', findings: [], notTried: [], notCompared: [], notes: [], unmatched: [], caveats: [], acceptedFile: 'b', wallMs: 1 } as const;`;

const FOR_0_3 = `
  export const gauges = (report: RacesReport): Record<string, number> => ({ ...report.tried });
  export const checked = (report: WholeRacesReport): Record<string, number> => ({ ...report.tried });
  export const empty: RacesReport = { ...rest, tried: counts };
  export interface Stamped extends RacesReport { commit: string }`;

const FOR_0_4 = `
  export const trials = ({ tried }: RacesReport): number => Object.values(tried.kinds).reduce((sum, one) => sum + one, tried.warmRuns);
  export const reasons = (report: RacesReport): string[] => report.excuses.map(({ why }) => why);
  export const excused = (report: WholeRacesReport): { excuses: RacesReport['excuses'] } => report;
  export const empty: RacesReport = { ...rest, tried: { ...counts, warmRuns: 0, kinds: { abort: 1 } }, excuses: [] };
  // @ts-expect-error
  export const wrong: RacesReport = { ...rest, tried: { ...counts, warmRuns: 0, kinds: 1 } };`;

test('programs that were typed against 0.3.0 and 0.4.0 compile', () => {
  const packages = join(import.meta.dirname, '../../node_modules');
  const compilerOptions = { strict: true, module: 'nodenext', noEmit: true, skipLibCheck: true, types: [] };
  const project = projectWith({
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'three.mts': COMMON + FOR_0_3,
    'four.mts': COMMON + FOR_0_4,
  });
  const compiled = spawnSync(process.execPath, [join(packages, 'typescript/bin/tsc'), '-p', project], { encoding: 'utf8' });
  expect(compiled).toMatchObject({ stdout: '', status: 0 });
}, 60_000);
