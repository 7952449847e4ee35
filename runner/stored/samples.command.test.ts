/**
 * What each release has stored still opens. A directory of samples is named after the commit that made it. Never edit or record a sample again,
 * nor the programs beside it: stored storms and cases have digests of them.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { tlcPlace } from '../fixtures/installed-tlc.js';
import { copyOf, kelpie, SAMPLES } from './fixtures/command.js';

const copies = new Map();
afterAll(() => {
  for (const path of copies.values()) rmSync(path, { recursive: true });
});

const projectIn = (root) => (existsSync(join(root, 'project')) ? join(root, 'project') : root);

function unpacked(release) {
  const root = copyOf(release);
  // The description of a recording imports the files of the project.
  if (existsSync(join(root, 'recording.tar.gz'))) execFileSync('tar', ['xzf', '../recording.tar.gz'], { cwd: projectIn(root) });
  mkdirSync(join(root, 'empty'));
  writeFileSync(join(root, 'empty', 'package.json'), '{}');
  if (existsSync(join(root, 'kelpie-dst.accepted.json')))
    copyFileSync(join(root, 'kelpie-dst.accepted.json'), join(root, 'empty', 'kelpie-dst.accepted.json'));
  return root;
}

/**
 * Runs a command in the project of a release, with `--json`. `~` stands for the directory of its samples. It may begin with variables, as in a shell.
 * With `IN=empty`, it runs in a project without simulations, which Kelpie's own scenarios need.
 */
function run(release, command) {
  if (!copies.has(release)) copies.set(release, unpacked(release));
  const root = copies.get(release);
  const words = command.split(' ').map((word) => word.replace(/^~/, root));
  const first = words.findIndex((word) => !word.includes('='));
  const variables = Object.fromEntries(words.slice(0, first).map((word) => word.split('=')));
  const directory = variables.IN === 'empty' ? join(root, 'empty') : projectIn(root);
  const { code, stdout, stderr } = kelpie(directory, [...words.slice(first), '--json'], variables);
  expect(stdout, stderr).toMatch(/^\{/);
  return { code, ...JSON.parse(stdout) };
}

const OWN = 'IN=empty';
const NO_SERVERS = 'KELPIE_DST_MYSQLD=/no-server KELPIE_DST_MONGOD=/no-server';
const TLC = 'WITH=tlc';
/** Another case has the same form, so only the release run takes it. */
const MORE = 'TIER=full';

/**
 * The outcome of `replay` for each case file, and its variables. Their bugs are still there, so no failure is `changed` or `gone` without a reason.
 * A case of 0.6.0 or earlier has no hash that could be compared. One of Kelpie drifts when its runtime changes.
 */
const CASES = [
  ['0fd875a/cases/agent.json', 'drifted', OWN],
  ['0fd875a/cases/kv-write-through.json', 'drifted', OWN, MORE],
  ['0fd875a/cases/racy-claim.json', 'drifted', OWN, MORE],
  ['0fd875a/cases/wal-no-fsync.json', 'drifted', OWN, MORE],
  ['0fd875a/cases/wal-no-fsync.min.json', 'drifted', OWN],
  ['dec4951/cases/saved/kelpie.json', 'drifted', OWN, MORE],
  ['dec4951/cases/saved/seats.json', 'drifted'],
  ['dec4951/cases/saved/shelf.json', 'drifted', MORE],
  ['dec4951/cases/saved/shelf.min.json', 'drifted'],
  ['5138d65/project/saved/crash-point.json', 'drifted'],
  ['5138d65/project/saved/kelpie.json', 'drifted', OWN, MORE],
  ['5138d65/project/saved/races.json', 'drifted'],
  ['5138d65/project/saved/seats.json', 'drifted', MORE],
  ['5138d65/project/saved/shelf.json', 'drifted', MORE],
  ['5138d65/project/saved/shelf.min.json', 'drifted', MORE],
  ['7c0aaada/project/saved/abort.json', 'drifted', 'KIND=abort'],
  ['7c0aaada/project/saved/burst.json', 'drifted', 'KIND=burst', MORE],
  ['7c0aaada/project/saved/events.json', 'drifted', 'KIND=events', MORE],
  ['7c0aaada/project/saved/job.json', 'drifted', 'KIND=job'],
  ['7c0aaada/project/saved/mongodb-races.json', 'drifted', NO_SERVERS],
  ['7c0aaada/project/saved/mongodb-simulation.json', 'drifted', NO_SERVERS, MORE],
  ['7c0aaada/project/saved/mysql-races.json', 'drifted', NO_SERVERS, MORE],
  ['7c0aaada/project/saved/mysql-simulation.json', 'drifted', NO_SERVERS],
  ['7c0aaada/project/saved/sigterm.json', 'drifted', 'KIND=sigterm', MORE],
  ['7c0aaada/project/saved/stall.json', 'drifted', 'KIND=stall'],
  ['7c0aaada/project/saved/start.json', 'drifted', 'KIND=start', MORE],
  ['7c0aaada/project/saved/token.json', 'drifted', 'KIND=token', MORE],
  ['7c0aaada/project/saved/webhook.json', 'drifted', 'KIND=webhook', MORE],
  ['959c4da4/project/saved/actors-generated-actors.json', 'drifted', OWN, MORE],
  ['959c4da4/project/saved/actors-phantom-list.json', 'drifted', OWN],
  ['959c4da4/project/saved/actors.min.json', 'drifted', OWN],
  ['959c4da4/project/saved/fixed.json', 'drifted', 'BROKEN=1', MORE],
  ['959c4da4/project/saved/trial-lease.json', 'drifted', 'KIND=lease'],
  ['959c4da4/project/saved/trial-monthly.json', 'drifted', 'KIND=monthly', MORE],
  ['959c4da4/project/saved/trial-other-body.json', 'drifted', 'KIND=other-body', MORE],
  ['959c4da4/project/saved/trial-other-item.json', 'drifted', 'KIND=other-item', MORE],
  ['959c4da4/project/saved/trial-own-job.json', 'drifted', 'KIND=own-job'],
  ['959c4da4/project/saved/trial-resent.json', 'drifted', 'KIND=resent', MORE],
  ['959c4da4/project/saved/trial-retried.json', 'drifted', 'KIND=retried'],
  ['959c4da4/project/saved/trial-slot.json', 'drifted', 'KIND=slot', MORE],
  ['959c4da4/project/saved/trial-worker.json', 'drifted', 'KIND=worker'],
  ['959c4da4/project/saved/workload-bank.json', 'drifted', 'GUARANTEE=bank', MORE],
  ['959c4da4/project/saved/workload-broadcast.json', 'drifted', 'GUARANTEE=broadcast', MORE],
  ['959c4da4/project/saved/workload-convergence.json', 'drifted', 'GUARANTEE=convergence', MORE],
  ['959c4da4/project/saved/workload-counter.json', 'drifted', 'GUARANTEE=counter', MORE],
  ['959c4da4/project/saved/workload-list-append.json', 'drifted', 'GUARANTEE=list-append'],
  ['959c4da4/project/saved/workload-once.json', 'drifted', 'GUARANTEE=once', MORE],
  ['959c4da4/project/saved/workload-queue.json', 'drifted', 'GUARANTEE=queue', MORE],
  ['959c4da4/project/saved/workload-register.json', 'drifted', 'GUARANTEE=register', MORE],
  ['959c4da4/project/saved/workload-set.json', 'drifted', 'GUARANTEE=set', MORE],
  ['eec0c061/project/saved/kelpie-node.json', 'drifted', OWN, MORE],
  ['eec0c061/project/saved/recorded.json', 'drifted'],
  ['eec0c061/project/saved/rule-by-a-failure.json', 'drifted', MORE],
  ['eec0c061/project/saved/rule-by-a-race.json', 'drifted'],
  ['eec0c061/project/saved/rule-in-turn.json', 'drifted', MORE],
  ['eec0c061/project/saved/workload-jobs.json', 'drifted', 'GUARANTEE=jobs', MORE],
  ['eec0c061/project/saved/workload-lock.json', 'drifted', 'GUARANTEE=lock'],
  ['eec0c061/project/saved/workload-rate-limit.json', 'drifted', 'GUARANTEE=rate-limit', MORE],
  ['eec0c061/project/saved/workload-unique-ids.json', 'drifted', 'GUARANTEE=unique-ids', MORE],
  ['21a6e594/project/saved/defaults.json', 'reproduced'],
  ['21a6e594/project/saved/kelpie.json', 'drifted', OWN, MORE],
  ['21a6e594/project/saved/past.json', 'reproduced'],
  ['21a6e594/project/saved/previous-actors.json', 'drifted'],
  ['21a6e594/project/saved/rollout-all-at-once.json', 'reproduced', 'ROLLOUT=all-at-once', MORE],
  ['21a6e594/project/saved/rollout-mixed.json', 'reproduced', 'ROLLOUT=mixed', MORE],
  ['21a6e594/project/saved/rollout-node-by-node.json', 'reproduced', 'ROLLOUT=node-by-node', MORE],
  ['21a6e594/project/saved/rollout-rollback.json', 'reproduced', 'ROLLOUT=rollback'],
  // It needs a rejected request to run again, and Kelpie now stores the rejection as its result.
  ['3dc023ad/project/saved/call-mismatch.json', 'gone'],
  ['3dc023ad/project/saved/defaults.json', 'reproduced'],
  ['3dc023ad/project/saved/kelpie-with-tlc.json', 'drifted', OWN, TLC, MORE],
  ['3dc023ad/project/saved/rejected-by-tlc.json', 'reproduced', TLC],
  ['a4085a10/project/saved/assertion.json', 'drifted', OWN, MORE],
  ['a4085a10/project/saved/drill.json', 'drifted', OWN],
  ['a4085a10/project/saved/fast-machines.json', 'reproduced'],
  ['a4085a10/project/saved/kill-at-a-step.json', 'reproduced'],
  ['a4085a10/project/saved/late-error.json', 'reproduced'],
  ['e388dd63/project/saved/composed.json', 'drifted', OWN],
  ['e388dd63/project/saved/drill.json', 'drifted', OWN],
  ['e388dd63/project/saved/notes.json', 'reproduced'],
  ['e388dd63/project/saved/notes.min.json', 'reproduced'],
  ['e388dd63/project/saved/recorded.json', 'reproduced'],
  ['e388dd63/project/saved/rounds.json', 'reproduced'],
  ['08499adb/project/saved/calls.json', 'reproduced'],
  ['08499adb/project/saved/calls.min.json', 'reproduced', MORE],
  ['08499adb/project/saved/composed.json', 'drifted', OWN, MORE],
  ['08499adb/project/saved/notes.min.json', 'reproduced', MORE],
  ['08499adb/project/saved/recorded.json', 'reproduced', MORE],
  // `ioredis` sends its version to the server, and the case was saved with 6.0.0.
  ['08499adb/project/saved/redis-read-only.json', 'drifted'],
  ['89f1f385/project/saved/aws.json', 'reproduced'],
  ['89f1f385/project/saved/evaluated.json', 'reproduced', MORE],
  ['89f1f385/project/saved/named-calls.json', 'reproduced'],
  ['89f1f385/project/saved/preset.json', 'reproduced', OWN, MORE],
  ['89f1f385/project/saved/smaller-run.json', 'reproduced', MORE],
  ['89f1f385/project/saved/timers.json', 'reproduced'],
  ['89f1f385/project/saved/timers.min.json', 'reproduced', MORE],
];

test('the table has every case of every release', () => {
  const files = readdirSync(SAMPLES, { recursive: true }).filter((path) => /(?:^|\/)(?:cases|saved)\/[^/]*\.json(?:\.gz)?$/.test(path));
  expect(new Set(CASES.map(([path]) => path))).toEqual(new Set(files.map((path) => path.replace(/\.gz$/, ''))));
});

describe.each(CASES)('the case %s', (path, outcome, ...variables) => {
  const tags = variables.includes(MORE) ? ['full'] : [];
  test.skipIf(variables.includes(TLC) && tlcPlace === undefined)(`is ${outcome}`, { tags }, () => {
    const [release, ...rest] = path.split('/');
    const replayed = run(release, [...variables, 'replay', ['~', ...rest].join('/')].join(' '));
    const { expected } = JSON.parse(readFileSync(join(copies.get(release), ...rest), 'utf8'));
    const verdict = outcome === 'gone' ? 'pass' : expected.verdict;
    expect(replayed).toMatchObject({ outcome, verdict, code: verdict === 'pass' ? 0 : 1 });
  });
});

const ONCE = '--workers 1 --no-shrink';
const WAL = `${OWN} storm --scenario wal-recovery --bug wal-no-fsync ${ONCE} --reruns 0`;
const RACES = '--workers 1 --triples 0';
const ALL_ACCEPTED = { code: 0, accepted: { unseen: [] } };
const finding = (id, more = {}) => ({
  findings: expect.arrayContaining([expect.objectContaining({ id: expect.stringMatching(id), ...more })]),
});
const accepted = (id) => finding(id, { accepted: expect.any(String) });
const someAccepted = { groups: expect.arrayContaining([expect.objectContaining({ accepted: expect.any(String) })]) };
const allowed = (module) => ({
  code: 0,
  rejections: [],
  rows: expect.arrayContaining([expect.objectContaining({ module: expect.stringContaining(module) })]),
});

/** In this order, since a resumed storm changes its directory. */
const COMMANDS = [
  ['0fd875a', `${OWN} report ~/storm-finished`, { code: 1, passed: 11, failed: 13, withoutEffect: null }],
  ['0fd875a', `${OWN} report ~/storm-killed`, { code: 1, passed: 7, failed: 9 }],
  [
    '0fd875a',
    `${OWN} storm --scenario single-activation-race --bug racy-claim --seeds 24 ${ONCE} --reruns 0 --out ~/storm-killed --resume`,
    { code: 1, notRun: 0 },
  ],
  ['dec4951', 'report ~/storm-finished', { code: 1, passed: 7, failed: 5 }],
  ['dec4951', `${OWN} report ~/storm-killed`, { code: 1, passed: 5, failed: 3 }],
  ['dec4951', `${OWN} storm --seeds 1 --workers 1 --out ~/storm-bare --resume`, { code: 0, passed: 1 }],
  ...fullOnly(
    ['dec4951', `${WAL} --seeds 40 --out ~/storm-killed --resume`, { code: 1, notRun: 0 }],
    ['dec4951', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieWAL')],
    ['5138d65', `${WAL} --seeds 24 --out ~/storm-killed-kelpie --resume`, { code: 1, notRun: 0 }],
    ['5138d65', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieWAL')],
    ['5138d65', `races ./known.races.js ${RACES}`, { code: 1, ...accepted(/^lost-update/) }],
    ['7c0aaada', `races ./shop.races.js ${RACES} --only join`, { code: 0, ...accepted(/^check-then-insert/) }],
    ['eec0c061', `races ./blog.races.js ${RACES} --fail-fast`, { code: 1, ...finding(/^lost-update/) }],
    ['21a6e594', `races ./blog.races.js ${RACES} --fail-fast`, { code: 1, ...finding(/^lost-update/) }],
  ),
  ['5138d65', 'report ~/storm-finished', { code: 1, passed: 7, failed: 5 }],
  ['5138d65', `storm --scenario ./shelf.sim.ts --seeds 150 ${ONCE} --reruns 0 --out ~/storm-killed --resume`, { code: 1, notRun: 0 }],
  ['7c0aaada', 'report ~/shard-1 ~/shard-2', { code: 1, ...finding(/^lost-update\/take$/) }],
  ['7c0aaada', 'report ~/shard-stopped ~/shard-2', { code: 3, verdict: 'unknown' }],
  ['959c4da4', `${OWN} report ~/storm-with-tlc`, { code: 0, passed: 2, tlc: { runs: expect.any(Array) } }],
  ['959c4da4', `races ./till.races.js ${RACES} --fail-on warning`, { code: 0, ...accepted(/^lost-update/) }],
  ['eec0c061', 'report ~/storm-with-causes', { ...ALL_ACCEPTED, passed: 1, failed: 5 }],
  ['eec0c061', `storm --scenario ./cache.sim.js --seeds 6 ${ONCE}`, ALL_ACCEPTED],
  ['eec0c061', `${OWN} report ~/finished`, { code: 0, passed: 6 }],
  ['eec0c061', `${OWN} storm --seeds 6 --from 4 --workers 1 --out ~/unfinished --resume`, { code: 0, passed: 6 }],
  ['eec0c061', `races ./hotel.races.js ${RACES}`, { code: 0, ...accepted(/^rule-broken/) }],
  ['21a6e594', 'report ~/storm-with-places', { ...ALL_ACCEPTED, passed: 1, failed: 2 }],
  ['21a6e594', `storm --scenario ./shop.sim.js --seeds 3 ${ONCE}`, ALL_ACCEPTED],
  ['21a6e594', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieSingleActivation')],
  ['3dc023ad', `${OWN} report ~/storm-with-tlc`, { code: 1, passed: 0, failed: 2 }],
  ['3dc023ad', `storm --scenario ./shop.sim.js --seeds 4 ${ONCE} --out ~/storm-stopped --resume`, { ...ALL_ACCEPTED, notRun: 0 }],
  ['3dc023ad', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieWAL')],
  ['a4085a10', `${OWN} report ~/storm-with-sample`, { code: 0, passed: 1 }],
  ['a4085a10', 'report ~/storm-undecided', { code: 3, failed: 1 }],
  ['a4085a10', `${OWN} report ~/storm-past-an-assertion`, { code: 1, ...someAccepted }],
  ['a4085a10', `storm --scenario ./ids.sim.js --seeds 2 ${ONCE} --out ~/storm-stopped --resume`, { ...ALL_ACCEPTED, notRun: 0 }],
  ['e388dd63', 'report ~/storm-finished', { code: 1, passed: 5, failed: 7 }],
  ['e388dd63', `storm --scenario ./notes.sim.js --seeds 16 ${ONCE} --reruns 0 --out ~/storm-stopped --resume`, { code: 1, notRun: 0 }],
  ['e388dd63', `${OWN} storm --seeds 3 ${ONCE} --out ~/storm-of-kelpie --resume`, { code: 0, passed: 3 }],
  ['e388dd63', `storm --scenario ./cache.sim.js --seeds 6 ${ONCE}`, ALL_ACCEPTED],
  [
    'e388dd63',
    `${OWN} storm --scenario uncertain-commits --bug unknown-commit-as-failure --seeds 1 ${ONCE}`,
    { code: 1, accepted: { unseen: [] } },
  ],
  ['e388dd63', `races ./blog.races.js ${RACES}`, { code: 0, ...accepted(/^lost-update/) }],
  ['e388dd63', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieSingleActivation')],
  ['08499adb', 'replay ~/page.html', { code: 1, outcome: 'reproduced' }],
  ['08499adb', 'report ~/storm-finished', { code: 1, passed: 5, failed: 7 }],
  ['08499adb', `storm --scenario ./notes.sim.js --seeds 16 ${ONCE} --reruns 0 --out ~/storm-stopped --resume`, { code: 1, notRun: 0 }],
  ...fullOnly(
    ['08499adb', `${OWN} storm --seeds 3 ${ONCE} --out ~/storm-of-kelpie --resume`, { code: 0, passed: 3 }],
    ['08499adb', `storm --scenario ./cache.sim.js --seeds 6 ${ONCE}`, ALL_ACCEPTED],
    ['08499adb', `races ./blog.races.js ${RACES}`, { code: 0, ...accepted(/^lost-update/) }],
    ['08499adb', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieSingleActivation')],
  ),
  ['89f1f385', 'replay ~/page.html', { code: 1, outcome: 'reproduced' }],
  ['89f1f385', 'report ~/storm-finished', { code: 1, passed: 5, failed: 1 }],
  ['89f1f385', 'report ~/shard-1 ~/shard-2', { code: 0, ...accepted(/^repeated-call\/ship/) }],
  // It is undecided, since no run passes.
  ['89f1f385', `storm --scenario ./greeting.sim.js --seeds 6 ${ONCE}`, { code: 3, accepted: { runs: 6, unseen: [] } }],
  ...fullOnly(
    ['89f1f385', `storm --scenario ./tickets.sim.js --seeds 16 ${ONCE} --reruns 0 --out ~/storm-stopped --resume`, { code: 1, notRun: 0 }],
    ['89f1f385', `${OWN} storm --seeds 3 ${ONCE} --out ~/storm-of-kelpie --resume`, { code: 0, passed: 3 }],
    ['89f1f385', `races ./orders.races.js ${RACES}`, { code: 0, ...accepted(/^repeated-call\/ship/) }],
    ['89f1f385', `${OWN} spec trace ~/events.jsonl`, allowed('KelpieMigration')],
  ),
];

test.each(COMMANDS)('%s: %s', (release, command, expected) => expect(run(release, command)).toMatchObject(expected));

test.skipIf(tlcPlace === undefined).each(['3dc023ad', 'a4085a10'])('TLC accepts the trace of %s', (release) => {
  expect(run(release, `${OWN} spec trace ~/events.jsonl --engine tlc`)).toMatchObject(allowed('KelpieWAL'));
});

/** Events that a mapping no longer knows would be no observations. */
test.each([
  ['events.jsonl', 77],
  ['cluster-events.jsonl', 1_296],
])('the trace %s of 0fd875a has each of its %i observations', (file, count) => {
  const { code, rows } = run('0fd875a', `spec trace ~/${file}`);
  expect([code, rows.reduce((sum, { observations }) => sum + observations, 0)]).toEqual([0, count]);
});

test('a trace is checked in a project whose simulations do not load', () => {
  const project = copyOf('0fd875a');
  copies.set('broken', project);
  writeFileSync(join(project, 'package.json'), '{}');
  writeFileSync(join(project, 'broken.sim.js'), "throw new Error('broken');");
  const { code, stdout, stderr } = kelpie(project, ['spec', 'trace', 'events.jsonl']);
  expect([code, stdout, stderr]).toEqual([0, expect.stringContaining('all allowed'), expect.stringMatching(/does not load: .*broken/)]);
});
