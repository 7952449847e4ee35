/**
 * What the releases since 0.2.0 have stored still opens, and their programs, commands, documents and exports still work. Each directory of
 * samples is named after the commit that made it. Never edit or record their projects again: stored storms and cases have digests of them.
 */
import { execFile, execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { freePortPair, freePorts } from '../../src/fixtures/free-ports.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';
import { copyOf, kelpie, node, packageDirectory } from './fixtures/command.js';
import { fieldsOf, lostFields } from './fixtures/fields.js';

/** A command, its exit code, and what it prints. With the name of a document, it runs with `--json`, and must have every field of that. */
type Command = readonly [command: string, code: number, output: RegExp, document?: string];

interface Release {
  readonly version: string;
  readonly samples: string;
  /** Where its commands and programs run. */
  readonly project: string;
  readonly commands: readonly Command[];
  /** A program with its arguments. They run after the commands. Both may begin with variables, as in a shell. */
  readonly programs: readonly string[];
  /** Whether it has samples of the data of a cluster of real nodes. */
  readonly hasCluster: boolean;
}

/** The cases have bugs that no later version repairs. */
const AGAIN = /(?:^|")(?:reproduced|drifted)/m;
const PASSES = /"verdict": ?"pass"/;
const FAILS = /"verdict": ?"violation"/;
const SHELF = 'storm --scenario ./shelf.sim.ts --workers 1 --no-shrink';
const SHOP = 'storm --scenario ./shop.sim.js --seeds 4 --workers 1 --no-shrink --reruns 0';
const IDS = 'storm --scenario ./ids.sim.js --seeds 2 --workers 1 --no-shrink';
const KELPIE = 'storm --scenario wal-recovery --bug wal-no-fsync --workers 1 --no-shrink';
const TRIALS = ['start', 'burst', 'abort', 'sigterm', 'job', 'webhook', 'events', 'stall', 'token'];
const WITHOUT_SERVERS = 'KELPIE_DST_MYSQLD=/no-server KELPIE_DST_MONGOD=/no-server';
const WEAK_MODELS = ['set-full', 'total-queue', 'unique-ids', 'jepsen-set', 'jepsen-counter', 'jepsen-bank'];

const replayOf = (name: string, variable?: string): Command => [
  [variable, `replay saved/${name}.json`].filter(Boolean).join(' '),
  1,
  AGAIN,
];
const trialOf = (kind: string): Command => replayOf(`trial-${kind}`, `KIND=${kind}`);
const workloadOf = (guarantee: string): Command => replayOf(`workload-${guarantee}`, `GUARANTEE=${guarantee}`);
const timedCheckOf = (model: string): string => `check-history histories/${model}.jsonl --model ${model} --time-unit ms`;

const second = copyOf('dec4951');
const third = copyOf('5138d65');
const fourth = copyOf('7c0aaada');
const fifth = copyOf('959c4da4');
const sixth = copyOf('eec0c061');
const seventh = copyOf('21a6e594');
const eighth = copyOf('3dc023ad');
const ninth = copyOf('a4085a10');
// Its description imports the files of the project.
for (const samples of [sixth, seventh]) execFileSync('tar', ['xzf', '../recording.tar.gz'], { cwd: join(samples, 'project') });
// Kelpie's own cases and traces need a project without simulations.
const seventhEmpty = join(seventh, 'cluster');
const eighthEmpty = join(eighth, 'cluster');
const ninthEmpty = join(ninth, 'cluster');
for (const empty of [seventhEmpty, eighthEmpty, ninthEmpty]) writeFileSync(join(empty, 'package.json'), '{}');
afterAll(() => {
  for (const path of [second, third, fourth, fifth, sixth, seventh, eighth, ninth]) rmSync(path, { recursive: true });
});

const RELEASES: readonly Release[] = [
  {
    version: '0.2.0',
    samples: second,
    project: second,
    commands: [
      ['replay cases/saved/shelf.json', 1, AGAIN, 'replay'],
      ...['shelf.min', 'seats', 'kelpie'].map((name) => [`replay cases/saved/${name}.json`, 1, AGAIN] as const),
      ['report storm-finished', 1, /7 of 12 runs passed, 5 failed/],
      ['report storm-killed', 1, /5 of (8|40) runs passed, 3 failed/],
      ...fullOnly([`${KELPIE} --seeds 40 --out storm-killed --resume`, 1, / of 40 runs passed/]),
      ['storm --seeds 1 --workers 1 --out storm-bare --resume', 0, /not your code[\s\S]*1 of 1 runs? passed/],
      ['run --seed 42 --sim-time 1s', 0, /built-in scenarios, not your code/],
      ...fullOnly(
        ['spec trace events.jsonl', 0, /all allowed/],
        ['run --scenario wal-recovery --seed 3 --trace new-events.jsonl', 0, PASSES, 'run'],
        ['run --scenario ./seats.sim.ts --seed 0', 1, FAILS, 'run-failed'],
        [`${SHELF} --seeds 12 --out new-storm`, 1, FAILS, 'storm'],
        ['shrink cases/saved/shelf.json --workers 1 --runs 20 --out new.min.json', 1, /new\.min\.json/, 'shrink'],
      ),
      ['check-history history.edn --model register', 1, /not linearizable/, 'check-history'],
    ],
    programs: ['table.mjs', 'node.mjs'],
    hasCluster: true,
  },
  {
    version: '0.3.0',
    samples: third,
    project: join(third, 'project'),
    commands: [
      ['replay saved/shelf.json', 1, AGAIN, 'replay'],
      ...['shelf.min', 'crash-point', 'seats', 'races', 'kelpie'].map((name) => [`replay saved/${name}.json`, 1, AGAIN] as const),
      ['report ../storm-finished', 1, /"passed": ?7,/, 'report'],
      ...fullOnly(
        [`${KELPIE} --seeds 24 --out ../storm-killed-kelpie --resume`, 1, / of 24 runs passed/],
        ['spec trace ../events.jsonl', 0, /"observations": ?[1-9]/, 'spec-trace'],
        ['run --scenario wal-recovery --seed 3 --sim-time 2s --trace ../new-events.jsonl', 0, PASSES, 'run'],
        ['run --scenario ./seats.sim.ts --seed 0', 1, FAILS, 'run-failed'],
      ),
      [`${SHELF} --seeds 150 --out ../storm-killed --resume`, 1, /^(?![\s\S]*resumed-after-change)[\s\S]*"notRun": ?0/, 'storm'],
      ...fullOnly(
        ['shrink saved/shelf.json --workers 1 --runs 20 --out ../new.min.json', 1, /new\.min\.json/, 'shrink'],
        ['explore --scenario ./shelf.sim.ts --crash-points --workers 1 --out ../new-point.json', 1, /new-point\.json/, 'crash-points'],
        ['races ./stock.races.js --workers 1 --triples 0 --out ../new-races', 1, /lost-update/, 'races'],
      ),
      ['check-history ../history.edn --model register', 1, /not linearizable/, 'check-history'],
    ],
    programs: ['library.mjs', 'hosts.mjs', 'accepted.mjs', 'node.mjs'],
    hasCluster: true,
  },
  {
    version: '0.4.0',
    samples: fourth,
    project: join(fourth, 'project'),
    commands: [
      ...TRIALS.map((kind) => [`KIND=${kind} replay saved/${kind}.json`, 1, AGAIN] as const),
      ...['mysql-races', 'mysql-simulation', 'mongodb-races', 'mongodb-simulation'].map(
        (name) => [`${WITHOUT_SERVERS} replay saved/${name}.json`, 1, AGAIN] as const,
      ),
      ['report ../shard-1 ../shard-2 --out ../new-merged', 1, /lost-update\/take/, 'merged'],
      ['report ../shard-stopped ../shard-2 --json', 3, /"verdict": ?"unknown"/],
      ...fullOnly([
        'races ./shop.races.js --workers 1 --triples 0 --out ../new-races',
        1,
        /the index comes with the next release/,
        'races',
      ]),
    ],
    programs: ['options.mjs', 'KIND=events events.mjs', 'verdict.mjs ../new-merged/report.json'],
    hasCluster: false,
  },
  {
    version: '0.5.0',
    samples: fifth,
    project: join(fifth, 'project'),
    commands: [
      ...['worker', 'lease', 'retried'].map(trialOf),
      ...['list-append', 'set'].map(workloadOf),
      replayOf('actors.min'),
      ...fullOnly(
        ...['monthly', 'own-job', 'slot', 'resent', 'other-body', 'other-item'].map(trialOf),
        ...['register', 'bank', 'counter', 'queue', 'broadcast', 'convergence', 'once'].map(workloadOf),
        ...['actors-generated-actors', 'actors-phantom-list'].map((name) => replayOf(name)),
      ),
      ['run --scenario single-activation-race --seed 1 --sim-time 3s', 0, PASSES, 'run'],
      ['report ../storm-with-tlc', 0, /"tlc"/, 'report'],
      ['races ./till.races.js --workers 1 --triples 0 --fail-on warning --out ../new-races', 0, /"exactId"/, 'accepted'],
      ['replay saved/fixed.json', 0, /"outcome": ?"gone"/, 'replay-gone'],
      ...WEAK_MODELS.map(
        (model): Command => [`check-history histories/${model}.jsonl --model ${model}`, 1, /"violations"/, `history-${model}`],
      ),
    ],
    programs: ['library.mjs', 'accepted.mjs ../new-races/report.json'],
    hasCluster: false,
  },
  {
    version: '0.6.0',
    samples: sixth,
    project: join(sixth, 'project'),
    commands: [
      ...['recorded', 'rule-by-a-race'].map((name) => replayOf(name)),
      workloadOf('lock'),
      ...fullOnly(
        ...['rule-in-turn', 'rule-by-a-failure'].map((name) => replayOf(name)),
        ...['jobs', 'rate-limit', 'unique-ids'].map(workloadOf),
        ['races ./blog.races.js --workers 1 --triples 0 --fail-fast', 1, /lost-update\//],
      ),
      ['replay saved/kelpie-node.json --json', 0, PASSES],
      ['report ../storm-with-causes', 0, /a kill empties the cache/, 'accepted-group'],
      ['storm --scenario ./cache.sim.js --seeds 6 --workers 1', 0, /accepted: a kill empties the cache/],
      ['report ../finished', 0, /6 of 6 runs passed/],
      ['races ./hotel.races.js --workers 1 --triples 0 --out ../new-races', 0, /rule-broken/, 'rules'],
      [`${timedCheckOf('lock')} --permits 1 --lease-ms 100 --clock-error-ms 1`, 1, /"violations"/, 'history-lock'],
      [`${timedCheckOf('rate-limit')} --limit 1 --window-ms 100 --window sliding`, 1, /"violations"/, 'history-rate-limit'],
    ],
    programs: ['library.mjs', 'accepted.mjs ../new-races/report.json'],
    hasCluster: false,
  },
  {
    version: '0.7.0',
    samples: seventh,
    project: join(seventh, 'project'),
    commands: [
      ...['defaults', 'previous-actors', 'past'].map((name) => replayOf(name)),
      ['ROLLOUT=all-at-once replay saved/rollout-all-at-once.json', 1, AGAIN, 'rollout'],
      ...['node-by-node', 'mixed', 'rollback'].map((kind) => replayOf(`rollout-${kind}`, `ROLLOUT=${kind}`)),
      ['report ../storm-with-places', 0, /a kill is known/, 'accepted-places'],
      ['storm --scenario ./shop.sim.js --seeds 3 --workers 1 --no-shrink --json', 0, /"accepted": ?"a kill is known"/],
      ['run --scenario ./worker.sim.js --seed 1 --hash 00000000@20.19.0', 3, /"verdict"/, 'another-hash'],
      ...fullOnly(
        ['races ./seats.races.js --workers 1 --triples 0', 1, /lost-update\//, 'declarations'],
        ['races ./blog.races.js --workers 1 --triples 0 --fail-fast', 1, /lost-update\//],
      ),
    ],
    programs: [],
    hasCluster: false,
  },
  {
    version: '0.8.0',
    samples: eighth,
    project: join(eighth, 'project'),
    commands: [
      replayOf('defaults'),
      ['replay saved/call-mismatch.json', 1, AGAIN, 'call-mismatch'],
      ['report ../storm-with-tlc', 1, /"tlc"/, 'storm-with-tlc'],
      [`${SHOP} --out ../storm-stopped --resume --json`, 0, /"count": ?4,/],
      [`${SHOP} --json`, 0, /"accepted": ?"it is known"/],
    ],
    programs: ['library.mjs'],
    hasCluster: false,
  },
  {
    version: '0.9.0',
    samples: ninth,
    project: join(ninth, 'project'),
    commands: [
      replayOf('fast-machines'),
      // Node 20 words the error of `JSON.parse` differently, so the outcome there is `changed`.
      ['replay saved/late-error.json --json', 1, /"verdict": ?"crash"[\s\S]*SyntaxError/],
      ['replay saved/kill-at-a-step.json', 1, AGAIN, 'kill-at-a-step'],
      ['report ../storm-with-sample', 0, /"tlc"/, 'storm-with-sample'],
      ['report ../storm-undecided', 3, /"verdict": ?"unknown"/, 'storm-undecided'],
      [`${IDS} --out ../storm-stopped --resume --json`, 0, /"count": ?2,/],
      [`${IDS} --json`, 0, /"accepted": ?"it is known"/],
    ],
    programs: ['library.mjs'],
    hasCluster: false,
  },
];

/** Fields that describe one run, and that another run of the same command need not have. */
const RUN_DATA = [
  /(?:^|\.)(?:case|specState|pairs|body|event|instances|counts|sometimes|judgements|spec|params|knobs|left|trials|value)[.[]/,
  /^overview\.operations\.(?:kinds|outcomes)\./,
  /^overview\..*\.(?:idleEpisodes|toMicros|host|words)$/,
];

function lostSince(sample: string, output: string): readonly string[] {
  const now = fieldsOf(JSON.parse(output));
  const isInEmptyList = (path: string): boolean =>
    [...path.matchAll(/\[\]/g)].some(({ index }) => path.slice(0, index) in now && !(path.slice(0, index + 2) in now));
  const then = Object.entries(fieldsOf(JSON.parse(readFileSync(sample, 'utf8'))));
  const promised = then.filter(([path]) => !RUN_DATA.some((data) => data.test(path)) && !isInEmptyList(path));
  return lostFields(Object.fromEntries(promised), now);
}

/** What a program prints. It must succeed. */
function printed(directory: string, ...args: readonly string[]): string {
  const { code, stdout, stderr } = node(directory, args);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

function parsed(command: string): { readonly words: readonly string[]; readonly variables: Readonly<Record<string, string>> } {
  const all = command.split(' ');
  const first = all.findIndex((word) => !word.includes('='));
  return { words: all.slice(first), variables: Object.fromEntries(all.slice(0, first).map((word) => word.split('='))) };
}

function expectAsReleased(samples: string, project: string, [command, expected, output, document]: Command): void {
  const { words, variables } = parsed(command);
  const { code, stdout, stderr } = kelpie(project, [...words, ...(document === undefined ? [] : ['--json'])], variables);
  expect(code, stderr).toBe(expected);
  expect(stdout).toMatch(output);
  expect(document === undefined ? [] : lostSince(join(samples, 'documents', `${document}.json`), stdout)).toEqual([]);
}

describe.each(RELEASES)('$version', ({ samples, project, commands, programs }) => {
  test.each(commands)('%s', (...command) => expectAsReleased(samples, project, command));

  test.each(programs)('the program %s works', (program) => {
    const { words, variables } = parsed(program);
    const { code, stdout, stderr } = node(project, [`programs/${words[0]}`, ...words.slice(1)], variables);
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/^it works$/m);
  });
});

test.skipIf(tlcPlace === undefined)('`run --tlc` has every field of 0.5.0', () => {
  const { code, stdout, stderr } = kelpie(fifth, 'run --scenario wal-recovery --seed 3 --sim-time 2s --tlc --json'.split(' '));
  expect(code, stderr).toBe(0);
  expect(lostSince(join(fifth, 'documents', 'run-tlc.json'), stdout)).toEqual([]);
});

describe.skipIf(tlcPlace === undefined)('0.8.0 with TLC', () => {
  test.each<Command>([
    replayOf('rejected-by-tlc'),
    ['run --scenario ./tickets.sim.js --seed 0 --tlc', 1, /"verdict": ?"spec-divergence"/, 'rejected'],
  ])('%s', (...command) => expectAsReleased(eighth, join(eighth, 'project'), command));

  test.each<Command>([
    ['replay ../project/saved/kelpie-with-tlc.json', 1, AGAIN],
    ['spec trace ../events.jsonl --engine tlc --json', 0, /KelpieWAL/],
    ...fullOnly<Command>(['run --scenario wal-recovery --seed 7 --tlc', 0, PASSES, 'followed']),
  ])('%s', (...command) => expectAsReleased(eighth, eighthEmpty, command));
});

describe.skipIf(tlcPlace === undefined)('0.9.0 with TLC', () => {
  test('a run on which TLC gives no verdict has every field', () => {
    const command = 'run --scenario ./shares.sim.js --seed 0 --tlc';
    expectAsReleased(ninth, join(ninth, 'project'), [command, 3, /"verdict": ?"unknown"/, 'undecided']);
  });

  test('TLC accepts a trace whose events of the log have checksums', () => {
    expectAsReleased(ninth, ninthEmpty, ['spec trace ../events.jsonl --engine tlc --json', 0, /KelpieWAL/]);
  });
});

/** A change of Kelpie's runtime or scenarios changes the run of a case, so the promise allows each of these. */
const EXIT_CODES_OF_REPLAY: Readonly<Record<string, number>> = { reproduced: 1, drifted: 1, changed: 1, gone: 0, unknown: 3 };

// Both have a failed assertion of the runtime. The second takes three times as long.
test.each(['drill', ...fullOnly('assertion')])("Kelpie's own case %s of 0.9.0 opens", (name) => {
  execFileSync('gunzip', [`${name}.json.gz`], { cwd: join(ninth, 'project', 'saved') });
  const { code, stdout, stderr } = kelpie(ninthEmpty, ['replay', `../project/saved/${name}.json`, '--json']);
  expect(stdout, stderr).toContain('"outcome"');
  expect(code, stdout).toBe(EXIT_CODES_OF_REPLAY[JSON.parse(stdout).outcome]);
});

test("the accepted id of Kelpie's assertion still matches in a storm of 0.9.0", () => {
  copyFileSync(join(ninth, 'kelpie-dst.accepted.json'), join(ninthEmpty, 'kelpie-dst.accepted.json'));
  // The stored run has a second failure, which is not accepted.
  expectAsReleased(ninth, ninthEmpty, ['report ../storm-past-an-assertion --json', 1, /"accepted": ?"it is known"/]);
});

test('a storm of 0.6.0 whose seeds chose their scenarios can be resumed', () => {
  // That needs a project without simulations.
  const empty = join(sixth, 'cluster');
  writeFileSync(join(empty, 'package.json'), '{}');
  const { code, stdout, stderr } = kelpie(empty, 'storm --seeds 6 --from 4 --workers 1 --out ../unfinished --resume'.split(' '));
  expect(code, stderr).toBe(0);
  expect(stdout).toContain('6 of 6 runs passed');
});

test.each([
  ['0.7.0', 'replay ../project/saved/kelpie.json --json', seventhEmpty, PASSES],
  ['0.7.0', 'spec trace ../events.jsonl --json', seventhEmpty, /KelpieSingleActivation/],
  ['0.8.0', 'spec trace ../events.jsonl --json', eighthEmpty, /KelpieWAL/],
])("Kelpie's own files of %s open: %s", (_, command, empty, output) => {
  const { code, stdout, stderr } = kelpie(empty, command.split(' '));
  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(output);
});

test.each([
  ['0.3.0', third, /Tests +2 passed/],
  ['0.7.0', seventh, /Tests +(?:6 passed|5 passed \| 1 expected fail)/],
  ['0.9.0', ninth, /Tests +1 passed/],
])('the tests of %s pass under Vitest', (_, samples, summary) => {
  // Vitest transforms a linked checkout, but not an installed package.
  writeFileSync(join(samples, 'vitest.config.mjs'), 'export default { test: { server: { deps: { external: [/\\/dist\\//] } } } };');
  expect(printed(samples, 'node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1')).toMatch(summary);
});

test.each(['exports', 'flags'])('every line of %s.txt is still offered', (list) => {
  // The list of 0.3.0 has the simulations of its project.
  const now = new Set(printed(join(third, 'project'), join(second, 'surface.mjs'), packageDirectory, list).split('\n'));
  const then = RELEASES.flatMap(({ samples }) => readFileSync(join(samples, `${list}.txt`), 'utf8').split('\n'));
  expect(then.filter((line) => !now.has(line))).toEqual([]);
});

const CLUSTERS = RELEASES.filter(({ hasCluster }) => hasCluster).flatMap(({ version, samples }) =>
  ['stopped-in-order', 'killed'].map((name) => [version, name, samples] as const),
);

/** The files of the store and the snapshots are those of x64. Killed nodes wait a minute for their leases to expire, so they wait together. */
test.skipIf(process.arch !== 'x64').concurrent.each(CLUSTERS)(
  'nodes go on with the data of a cluster of %s that was %s',
  async (_, name, samples) => {
    const cwd = join(samples, 'cluster');
    execFileSync('tar', ['xzf', `${name}.tar.gz`], { cwd });
    const ports = await freePorts(5);
    const { stdout } = await promisify(execFile)(process.execPath, ['cluster.mjs', 'read', name, ports.join(',')], { cwd });
    expect(stdout).toMatch(/\] all as expected$/m);
  },
);

const STORES = ['SIGTERM', 'SIGKILL'].flatMap((signal) => [
  ['0.5.0', signal, fifth] as const,
  ['0.6.0', signal, sixth] as const,
  ['0.7.0', signal, seventh] as const,
  ['0.8.0', signal, eighth] as const,
  ['0.9.0', signal, ninth] as const,
]);

test.skipIf(process.arch !== 'x64').concurrent.each(STORES)(
  'a node goes on with the store that %s has left after %s',
  async (_, signal, samples) => {
    const cwd = join(samples, 'cluster');
    execFileSync('tar', ['xzf', `after-${signal}.tar.gz`], { cwd });
    const env = { ...process.env, PORT: `${await freePortPair()}` };
    const { stdout } = await promisify(execFile)(process.execPath, ['node.mjs', 'read', `after-${signal}`], { cwd, env });
    expect(stdout).toMatch(/^all as expected$/m);
  },
);
