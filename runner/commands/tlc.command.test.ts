/** `--tlc` of `run`, `replay` and `storm`, with the real TLC and a spec of a user. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bin } from '../fixtures/built.js';
import { SHORT_LIVED } from '../fixtures/short-lived.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';

const folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-tlc-flag-'));

/** Java behind a script that first edits the spec. TLC then reads another one than the simulator did. */
const editingJava = (edit: string): string => `#!/bin/sh
if [ -f TraceGate.tla ]; then sed '${edit}' Gate.tla > edited && mv edited Gate.tla; fi
exec '${tlcPlace?.java}' "$@"
`;

const FILES = {
  'package.json': '{ "type": "module" }',
  'Gate.tla': `---- MODULE Gate ----
VARIABLE state
Start == state = "closed"
Open == state = "closed" /\\ state' = "open"
Close == state = "open" /\\ state' = "closed"
Jam == state = "open" /\\ state' = "jammed"
Next == Open \\/ Close \\/ Jam
Movable == state # "jammed"
====`,
  'Gate.cfg': 'INIT Start\nNEXT Next\nINVARIANT Movable\n',
  'Counter.tla':
    "---- MODULE Counter ----\nEXTENDS Naturals\nVARIABLE n\nInit == n = 0\nAdd == n' = n + 1\nNext == Add\nSmall == n < 9\n====",
  'Counter.cfg': 'INIT Init\nNEXT Next\nCONSTRAINT Small\n',
  'Random.tla': '---- MODULE Random ----\nEXTENDS Counter, TLC\nStart == n = RandomElement({0})\n====',
  'Random.cfg': 'INIT Start\nNEXT Next\n',
  'refused.js': `import { simulation } from 'kelpie-dst';
export default simulation('refused', { specs: [{ module: './Random.tla' }] }, (sim) => sim.host('a', () => console.log('{"action":"Add"}')).finished);`,
  'gate.js': 'for (const step of process.argv.slice(2)) console.log(step);',
  'gate.sim.js': `import { simulation } from 'kelpie-dst';
const mapping = {
  eventTypes: ['log'],
  start: (instances) => ({ observe: ({ text }) => instances.see('gate', { key: text, steps: [{ action: text }] }) }),
};
const specs = [{ module: './Gate.tla', mapping, allowEmptyRuns: true }];
const printing = (...args) => (sim) => sim.host('gate', './gate.js', { args }).finished;
export const closes = simulation('closes', { specs }, printing('Open', 'Close'));
export const jams = simulation('jams', { specs }, printing('Open', 'Jam'));
export const twice = simulation('twice', { specs }, printing('Open', 'Open'));
export const silent = simulation('silent', { specs }, printing());
const counting = (chance) => (sim) =>
  sim.host('counter', async () => {
    for (let n = 1; n <= 3; n++) console.log(JSON.stringify({ action: 'Add', state: { n: n === 3 && Math.random() < chance ? 2 : n } }));
  }).finished;
export const counts = simulation('counts', { specs: [{ module: './Counter.tla' }] }, counting(0));
export const miscounts = simulation('miscounts', { specs: [{ module: './Counter.tla' }] }, counting(0.2));
const logged = { specs: [{ module: './Gate.tla' }] };
export const blocks = simulation('blocks', logged, printing('{"action":"Open"}', '{"action":"Jam"}'));
export const garbles = simulation('garbles', logged, printing('{"action":"Open"}', '{"action":'));
export const plain = simulation('plain', printing('Open'));`,
  'stricter/bin/java': editingJava('s/^Close == /Close == FALSE \\/\\\\ /'),
  'broken/bin/java': editingJava('s/^Close == /Close = /'),
  'killed/bin/java': editingJava('').replace('TraceGate.tla ]; then', () => 'TraceCounter.tla ]; then kill -9 $$;'),
  'interrupting/bin/java': editingJava('').replace('then sed', 'then kill -INT $PPID; sed'),
};

beforeAll(() => {
  for (const name of ['node_modules', 'stricter/bin', 'broken/bin', 'interrupting/bin', 'killed/bin'])
    mkdirSync(join(folder, name), { recursive: true });
  symlinkSync(join(import.meta.dirname, '..', '..'), join(folder, 'node_modules', 'kelpie-dst'));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text, { mode: 0o755 });
});
afterAll(() => rmSync(folder, { recursive: true }));

function kelpie(command: string, environment: Readonly<Record<string, string>> = {}) {
  const env = { ...process.env, XDG_CACHE_HOME: join(folder, 'cache'), TLA2TOOLS_JAR: tlcPlace?.jar, ...environment };
  return spawnSync(process.execPath, [...SHORT_LIVED, bin, ...command.split(' ')], { cwd: folder, encoding: 'utf8', env });
}

const printedCommand = (stdout: string): string => /kelpie-dst (run .*--tlc.*)/.exec(stdout)?.[1]?.replaceAll("'", '') ?? '';

describe.skipIf(tlcPlace === undefined)('with TLC', () => {
  test('confirms a run', { tags: 'full' }, () => {
    const { status, stdout } = kelpie('run --scenario closes --seed 1 --tlc --json');
    expect(status).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'pass', tlc: { specs: [{ module: 'Gate', result: 'confirmed', steps: 2 }] } });
  });

  test('a replay checks an invariant that does not hold in the whole graph', { tags: 'full' }, () => {
    const { status, stdout } = kelpie('replay 1 --scenario jams');
    expect(status).toBe(1);
    expect(stdout).toMatch(/the spec forbids Jam, because it violates Movable \(Gate.tla:8\)/);
  });

  test('fails a run whose steps TLC rejects and the graph accepts', { tags: 'full' }, () => {
    const stricter = { JAVA_HOME: join(folder, 'stricter') };
    const first = kelpie('run --scenario closes --seed 1 --tlc', stricter);
    expect(first).toMatchObject({ status: 1, stdout: expect.stringContaining('TLC rejects Close') });
    expect(kelpie(printedCommand(first.stdout), stricter).status).toBe(1);
  });

  test('a rejection in a storm is a failing seed, whose saved case fails without the flag', () => {
    const storm = kelpie('storm --scenario closes --scenario jams --seeds 1 --workers 1 --tlc --out found');
    expect(storm).toMatchObject({ status: 1, stdout: expect.stringContaining('1 of 2 runs passed, 1 failed') });
    expect(storm.stdout).toMatch(/has judged 2 runs and 4 steps/);
    expect(readFileSync(join(folder, 'found', 'junit.xml'), 'utf8')).toContain('violates Movable');
    const saved = readdirSync(join(folder, 'found'), { recursive: true, encoding: 'utf8' }).find((name) => name.endsWith('.min.json'));
    expect(kelpie(`replay found/${saved}`)).toMatchObject({ status: 1, stdout: expect.stringMatching(/violates\s+Movable/) });
  });

  test('judges a spec without a graph unasked, and fails only the seeds with a wrong value', { tags: 'full' }, () => {
    const storm = kelpie('storm --scenario counts --scenario miscounts --seeds 30 --workers 1 --no-shrink --out counted');
    expect(storm.status).toBe(1);
    expect(Number(/(\d+) failed/.exec(storm.stdout)?.[1])).toBeLessThan(15);
    const again = kelpie(/kelpie-dst ((?:run|replay) .*)/.exec(storm.stdout)?.[1]?.replaceAll("'", '') ?? '');
    expect(again).toMatchObject({ status: 1, stdout: expect.stringContaining('it has n = 2, and the spec n = 3') });
    expect(kelpie('run --scenario counts --seed 1')).toMatchObject({ status: 0, stdout: expect.stringContaining('CONSTRAINT Small') });
  });

  test.each(['run --seed 1', 'storm --seeds 2 --workers 1'])('%s is undecided if TLC is killed', (command) => {
    const result = kelpie(`${command} --scenario counts --tlc`, { JAVA_HOME: join(folder, 'killed') });
    expect(result).toMatchObject({ status: 3, stdout: expect.stringContaining('SIGKILL') });
  });

  test('spec trace gives the verdict of run, for a property and for a broken step', { tags: 'full' }, () => {
    for (const [scenario, text] of Object.entries({ blocks: 'Movable', garbles: 'it is not JSON' })) {
      const failure = { status: 1, stdout: expect.stringContaining(text) };
      expect(kelpie(`run --scenario ${scenario} --seed 1 --trace run.jsonl`)).toMatchObject(failure);
      expect(kelpie('spec trace run.jsonl')).toMatchObject(failure);
    }
  });

  test('a spec without a graph needs no Java', () => {
    const storm = kelpie('storm --scenario miscounts --seeds 30 --workers 1 --no-shrink', { JAVA_HOME: join(folder, 'nowhere') });
    expect(storm).toMatchObject({ status: 1, stdout: expect.stringMatching(/it has n = 2,\s+and\s+the\s+spec/) });
  });

  test('TLC takes a spec that the evaluator refuses, which is wrong usage without Java', { tags: 'full' }, () => {
    expect(kelpie('run --scenario ./refused.js --seed 1').status).toBe(0);
    expect(kelpie('run --scenario ./refused.js --seed 1', { JAVA_HOME: join(folder, 'nowhere') })).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(/runs need TLC for the spec Random, .*lacks RandomElement.*install a Java runtime/s),
    });
  });

  test('a storm that is interrupted while TLC runs still gets its verdict', { tags: 'full' }, () => {
    const storm = 'storm --scenario closes --seeds 1 --workers 1 --tlc --out cut';
    expect(kelpie(storm, { JAVA_HOME: join(folder, 'interrupting') }).status).toBe(130);
    expect(kelpie('report cut')).toMatchObject({ status: 0, stdout: expect.stringContaining('has judged 1 run') });
    expect(kelpie(`${storm} --resume`).status).toBe(0);
  });

  test("a storm's sample has the small models of which a run took a step, and no others", { tags: 'full' }, () => {
    const storm = kelpie('storm --scenario wal-model --scenario migration --seeds 1 --workers 1 --tlc --json');
    expect(JSON.parse(storm.stdout).tlc.runs).toMatchObject([
      {
        scenario: 'migration',
        specs: expect.arrayContaining([expect.objectContaining({ module: 'KelpieMigration', result: 'confirmed' })]),
      },
    ]);
  });

  test('agrees that a run diverges', { tags: 'full' }, () => {
    const { status, stdout } = kelpie('run --scenario twice --seed 1 --tlc --json');
    expect(status).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ tlc: { specs: [{ result: 'rejected' }] } });
  });

  test.each(['run --seed 1', 'storm --seeds 1 --workers 1'])(
    '%s confirms nothing that TLC has not checked',
    { tags: 'full' },
    (command) => {
      expect(kelpie(`${command} --scenario silent --tlc`)).toMatchObject({
        status: 3,
        stdout: expect.stringContaining('TLC had nothing to check'),
      });
      const broken = kelpie(`${command} --scenario closes --tlc`, { JAVA_HOME: join(folder, 'broken') });
      expect(broken).toMatchObject({ status: 2, stderr: expect.stringContaining('TLC cannot follow runs through Gate') });
    },
  );

  test.each(['run', 'storm'])('%s exits before the first run without Java', (command) => {
    const result = kelpie(`${command} --scenario closes --tlc`, { JAVA_HOME: join(folder, 'nowhere') });
    expect(result).toMatchObject({
      status: 2,
      stdout: '',
      stderr: expect.stringMatching(/--tlc: TLC needs Java.*install a Java runtime/s),
    });
  });
});

test.each([
  ['run --scenario closes --tlc --tlc-jar missing.jar', 'kelpie-dst spec install-tlc'],
  ['storm --scenario closes --tlc --tlc-jar missing.jar', 'kelpie-dst spec install-tlc'],
  ['run --scenario plain --tlc', '--tlc: no spec describes plain'],
  ['run --scenario closes --tlc-jar missing.jar', 'add --tlc'],
])('%s is wrong usage', { tags: 'full' }, (command, message) => {
  expect(kelpie(command)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(message) });
});
