/**
 * `npm run bench:actor-calls -- OTHER`: the throughput of five kinds of actor work on a real node, beside the release in the directory OTHER.
 * The two take turns, each in a new process and with its default settings.
 */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { median } from '../bench.js';

const TURNS = 5;

const [other] = process.argv.slice(2);
if (other === undefined) {
  console.error('name the directory of another release of kelpie-dst, such as node_modules/kelpie-dst');
  process.exit(2);
}

const measure = (release: string): Record<string, number> => {
  const output = execFileSync(process.execPath, [join(import.meta.dirname, 'turn.js'), release], { encoding: 'utf8' });
  return JSON.parse(output) as Record<string, number>;
};

const turns = Array.from({ length: TURNS }, () => ({
  own: measure(join(import.meta.dirname, '../../..')),
  other: measure(resolve(other)),
}));
console.table(
  Object.keys(turns[0]?.own ?? {}).map((work) => {
    const of = (side: 'own' | 'other'): number[] => turns.map((turn) => turn[side][work] ?? Number.NaN);
    const ratio = median(of('own').map((own, turn) => own / (of('other')[turn] ?? Number.NaN)));
    return { work, 'per second': Math.round(median(of('own'))), other: Math.round(median(of('other'))), ratio: Number(ratio.toFixed(2)) };
  }),
);
