/**
 * `npm run bench:porcupine -- CHECKOUT` prints the table of docs/reports/speed.md. Porcupine and the search of this project get the same
 * operations in turn, each in a new process, and must give the same verdicts. Failed operations and reads without a response are left out.
 * Times include all threads. Porcupine is stopped after 3 s, and such a run is not repeated. It needs Go, and Linux or macOS.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { EXIT } from '../../src/core/run.js';
import { median } from '../bench.js';
import type { Measured } from './measure.js';
import { type Operation, type Workload, workloads } from './workloads.js';

const ROUNDS = 3;
/** Checks in one process. In the first one, Node.js also compiles the search. */
const CHECKS = 6;
const SECONDS_MAX = 3;
const KINDS = ['get', 'put', 'cas', 'append'];
const MODULE = 'github.com/anishathalye/porcupine';

function refuse(message: string): never {
  console.error(message);
  process.exit(EXIT.usage);
}

function buildPorcupine(checkout: string, folder: string): void {
  copyFileSync(join(import.meta.dirname, '../../../bench/porcupine/measure.go'), join(folder, 'measure.go'));
  writeFileSync(
    join(folder, 'go.mod'),
    `module measure\ngo 1.27\nrequire ${MODULE} v1.0.0\nreplace ${MODULE} => ${JSON.stringify(checkout)}\n`,
  );
  execFileSync('go', ['build', '-mod=mod', '-o', 'measure'], { cwd: folder, stdio: 'inherit' });
}

/** An operation without an answer returns after all others, and -1 stands for no value. */
const forGo = ({ input, call, end, output }: Operation): object => ({
  kind: KINDS.indexOf(input.kind),
  key: input.key,
  ...(input.kind === 'cas' ? { from: input.from, value: input.to } : { value: 'value' in input ? input.value : (output ?? -1) }),
  call,
  end: end ?? Number.MAX_SAFE_INTEGER,
  answered: end !== undefined,
});

const measured = (program: string, ...args: readonly (string | number)[]): Measured =>
  JSON.parse(execFileSync(program, args.map(String), { encoding: 'utf8' })) as Measured;

const gaveUp = ({ verdicts }: Measured): boolean => verdicts.includes('unknown');
const millis = (micros: number[]): string => `${(median(micros) / 1_000).toFixed(0)} ms`;
const first = (rounds: readonly Measured[]): string =>
  `${rounds.some(gaveUp) ? 'no result after ' : ''}${millis(rounds.flatMap(({ micros }) => micros.slice(0, 1)))}`;
const later = (rounds: readonly Measured[]): string => (rounds.some(gaveUp) ? '' : millis(rounds.flatMap(({ micros }) => micros.slice(1))));

function rowOf(workload: Workload, folder: string): readonly string[] {
  const { name, initial, histories } = workload;
  const [ourFile, theirFile] = [join(folder, 'ours.json'), join(folder, 'theirs.json')];
  writeFileSync(ourFile, JSON.stringify(workload));
  writeFileSync(theirFile, JSON.stringify({ [initial === '' ? 'texts' : 'numbers']: histories.map((history) => history.map(forGo)) }));
  const ours: Measured[] = [];
  const theirs: Measured[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    if (!theirs.some(gaveUp)) theirs.push(measured(join(folder, 'measure'), theirFile, CHECKS, SECONDS_MAX));
    ours.push(measured(process.execPath, '--expose-gc', join(import.meta.dirname, 'measure.js'), ourFile, CHECKS));
  }
  const answers = new Set([...ours, ...theirs].filter((one) => !gaveUp(one)).map(({ verdicts }) => verdicts.join(' ')));
  if (answers.size > 1) throw new Error(`the verdicts on ${name} differ:\n${[...answers].join('\n')}`);
  const wrong = ours[0]?.verdicts.filter((verdict) => verdict === 'no').length;
  const title = histories.length === 1 ? name : `${histories.length} ${name}, ${wrong} of them wrong`;
  return [title, histories.flat().length.toLocaleString('en-US'), first(theirs), first(ours), later(theirs), later(ours)];
}

const given = process.argv[2] ?? refuse(`the folder of Porcupine is missing; clone https://${MODULE} and name it after --`);
if (!existsSync(join(given, 'test_data', 'jepsen'))) refuse(`${given} has no test_data/jepsen; name a checkout of https://${MODULE}`);
if (spawnSync('go', ['version']).status !== 0) refuse('the command go does not run, and Porcupine needs it; install Go 1.27 or newer');
const scratch = mkdtempSync(join(tmpdir(), 'kelpie-dst-porcupine-'));
try {
  buildPorcupine(resolve(given), scratch);
  console.log('| history | operations | Porcupine, first | kelpie-dst, first | Porcupine, later | kelpie-dst, later |');
  console.log('| --- | ---: | ---: | ---: | ---: | ---: |');
  for (const workload of workloads(given)) console.log(`| ${rowOf(workload, scratch).join(' | ')} |`);
} finally {
  rmSync(scratch, { recursive: true });
}
