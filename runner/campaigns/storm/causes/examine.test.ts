/** From failures to groups, with a pool in which a rule says whether a run fails. */
import { expect, test } from 'vitest';
import { faults } from '../../../../faults/index.js';
import { causeLines, listedGroups } from '../../../../reports/failure-groups.js';
import { junit } from '../../../../reports/junit.js';
import { stormJson } from '../../../../reports/storm-json.js';
import type { Case, Run } from '../../../../src/core/run.js';
import { catalogue as planted } from '../../../fixtures/planted-catalogue.js';
import { verdictOf } from '../../../runs/case-verdict.js';
import type { CaseOutcome } from '../../../runs/run-case.js';
import type { Plan } from '../plan.js';
import { resultOf } from '../seed-result.js';
import { exitCodeOf, Tally } from '../tally.js';
import { examine, type ExamineOptions } from './examine.js';

const catalogue = { ...planted, faults };
const plan: Plan = { scenarios: ['planted'], profile: 'swarm', bug: null, from: 0, seeds: 1, shard: { index: 1, of: 1 } };
const KILL = 'crash/kill';
const PROCESS = 'crash/kill-process';
const SPLIT = 'network/partition';
const SLOW = 'network/delay';
const SKEW = 'clock/skew';
const ABSENT = ['node-joins', 'node-restarts'];

/** `has` takes the id of a fault, or a side effect of crashes. A string is the name of the failing check. */
type Rule = (has: (name: string) => boolean) => boolean | string;
type Seed = readonly [faults: readonly string[], fails: Rule, operations?: readonly string[]];

const restart: Rule = (has) => has(KILL) || has(PROCESS);
const unsynced: Rule = (has) => has(KILL) && has('unsynced-loss');
const split: Rule = (has) => has(SPLIT);

function runOf(seed: number, [ids, fails, kinds = []]: Seed, disabled: readonly string[] = []): Run {
  const isFailing = fails((name) => !disabled.includes(name) && (ids.includes(name) || !name.includes('/')));
  return {
    seed,
    scenario: 'planted',
    case: {
      seed,
      workload: { hosts: ['east', 'west'], operations: kinds.map((kind) => ({ kind })) },
      faults: ids.map((id) => ({ id, label: id, params: {} })),
    },
    verdict: isFailing ? 'violation' : 'pass',
    violations: isFailing
      ? [{ invariant: isFailing === true ? 'kept' : isFailing, statement: '', expected: '', seen: `${seed} is lost`, nodes: [] }]
      : [],
    faults: ids.map((id) => ({ id, fired: 1 })),
    events: 100 + seed,
    traceHash: 'hash',
    sometimes: {},
    spec: {},
    judgements: {},
  } as unknown as Run;
}

async function storm(seeds: readonly Seed[], accepts: readonly string[] = [], rerunsMax?: number, again = seeds) {
  const tally = new Tally(plan.scenarios);
  for (const [at, seed] of seeds.entries()) tally.add(resultOf(runOf(at, seed), at));
  const kindId = tally.failures.kinds({ plan, catalogue })[0]?.id;
  const acceptance = { reasons: new Map(accepts.map((needs) => [`${kindId}${needs}`, 'a known limit'])), fileOf: () => 'file' };
  let reruns = 0;
  const rerun = ({ seed }: Case, disabled?: readonly string[]): Run => {
    reruns++;
    return runOf(Number(seed), again[Number(seed)] as Seed, disabled);
  };
  const pool: ExamineOptions['pool'] = {
    runHere: (run) => Promise.resolve({ run: rerun(run) } as CaseOutcome),
    rerunner: (run) => (variation) => Promise.resolve({ verdict: verdictOf(rerun(run, variation.disabled)), trace: [] }),
  };
  const whole = { ...plan, seeds: seeds.length };
  const onError = (error: unknown) => expect.unreachable(String(error));
  tally.failures.addExamination(await examine(tally.failures, { plan: whole, catalogue, acceptance, pool, rerunsMax, onError }));
  const report = tally.report(whole, catalogue, { stopped: undefined, wallMs: 1, runs: 1, commandOf: () => 'run', acceptance });
  expect(report.examination?.reruns).toBe(reruns);
  const causes = report.failures.flatMap((kind) => kind.causes ?? []);
  return { report, exit: exitCodeOf(report), reruns, found: causes.map(({ needs, count }) => `${needs?.join('+') ?? '?'} ${count}`) };
}

test.each<[string, Seed, string]>([
  ['no fault', [[KILL, SPLIT], () => true], ''],
  ['no fault if its check then fails for another host', [[SPLIT], (has) => `${has(SPLIT) ? 'east' : 'west'} keeps it`], ''],
  ['one of several faults', [[KILL, SPLIT, SKEW], split], 'partition'],
  ['a crash without its side effects', [[KILL], restart], 'kill'],
  ['a side effect of a crash', [[KILL], unsynced], 'kill+unsynced-loss'],
  ['two faults', [[KILL, SPLIT, SKEW], (has) => has(SPLIT) && has(SKEW)], 'partition+clock'],
  ['a delay alone', [[SLOW, SKEW], (has) => has(SLOW)], 'delay'],
  ['another fault, and not the delay beside it', [[SLOW, SKEW], (has) => has(SLOW) && has(SKEW)], 'clock'],
  ['the milder of two that are each enough', [[KILL, SPLIT], (has) => split(has) || restart(has)], 'partition'],
  ['a late join, where no fault fired', [[], (has) => has('late-join'), ABSENT], 'late-join'],
  ['a planned restart, and not the fault beside it', [[KILL], (has) => has('planned-restart'), ABSENT], 'planned-restart'],
  ['a fault, and not the late join beside it', [[SPLIT], (has) => split(has) && has('late-join'), ABSENT], 'partition'],
  ['neither a fault nor an absence', [[KILL], () => true, ABSENT], ''],
  ['a fault without declared effects', [['disk/own', SPLIT], (has) => has('disk/own')], 'disk/own'],
  ['only the effects that its parameters allow', [['cluster/replication-lag'], (has) => has('cluster/replication-lag')], 'delay'],
])('a failure needs %s', async (_, seed, needs) => {
  expect((await storm([seed])).found).toEqual([`${needs} 1`]);
});

test('names the option behind a late join, which hides no other cause when it is accepted', async () => {
  const seed: Seed = [[SPLIT], (has) => split(has) || has('late-join'), ABSENT];
  expect(listedGroups((await storm([seed, seed])).report).flatMap(causeLines)).toEqual([
    '100 % of the seeds; needs a node that joins late',
    expect.stringMatching(/@late-join$/),
    'if the system need not survive that, leave out the option lateJoins',
  ]);
  expect(await storm([seed], ['late-join'])).toMatchObject({ found: ['partition 1'], exit: 1 });
});

test('a group needs an effect only if several seeds agree', async () => {
  const lineOf = async (...seeds: Seed[]) => listedGroups((await storm(seeds)).report).flatMap(causeLines)[0];
  expect(await lineOf([[KILL], restart])).toContain('; depends on timing, or needs a killed process');
  expect(await lineOf([[KILL], restart], [[PROCESS], restart])).toContain('; needs a killed process');
});

test('lists mild groups first, and the outages of a kind as one', async () => {
  const { report } = await storm([
    [[KILL], unsynced],
    [[KILL], restart],
    [[PROCESS], restart],
    [[SPLIT], split],
    [[SLOW], (has) => has(SLOW)],
    [[], () => true],
  ]);
  expect(report.failures).toHaveLength(1);
  expect(listedGroups(report).map((group) => causeLines(group)[0])).toEqual([
    '16 % of the seeds; needs no fault',
    '33 % of the seeds; depends on timing, or needs a late or lost message, through one of these:',
    '33 % of the seeds; depends on timing, or needs a killed process (as in crash/kill-process)',
    '16 % of the seeds; depends on timing, or needs a killed process and the loss of unsynced data (as in crash/kill)',
  ]);
  expect(listedGroups(report).map((group) => /set (.*)/.exec(causeLines(group).join('\n'))?.[1])).toEqual([
    undefined,
    "withoutEffects: ['delay', 'partition']",
    "withoutEffects: ['kill']",
    "withoutEffects: ['unsynced-loss']",
  ]);
  expect(listedGroups(report)[2]?.smallest.seed).toBe(2);
  expect(JSON.parse(stormJson.report(report)).groups).toMatchObject([
    { count: 1, seeds: [5], causes: [{ needs: [] }] },
    { count: 2, seeds: [3, 4], causes: [{ needs: ['delay'] }, { needs: ['partition'] }] },
    { count: 2, seeds: [1, 2], causes: [{ needs: ['kill'], id: expect.stringMatching(/@kill$/) }] },
    { count: 1, seeds: [0], causes: [{ needs: ['kill', 'unsynced-loss'] }] },
  ]);
});

const many = Array.from({ length: 150 }, (): Seed => [[SPLIT], split]);

test('keeps to its budget, and spends it first on what no group explains', async () => {
  const { found, reruns, report } = await storm([...many, [[PROCESS], restart]], [], 10);
  expect(reruns).toBeLessThanOrEqual(10);
  expect(found).toEqual(['partition 4', 'kill 1', '? 146']);
  expect(report.examination).toEqual({ notExamined: 146, reruns: 10, rerunsMax: 10 });
});

test('a storm with only accepted failures has no new one, however many they are, and is undecided since no run has passed', async () => {
  const { exit, report } = await storm(many, ['partition', 'pause']);
  expect({ exit, runs: report.accepted?.runs, unseen: report.accepted?.unseen.length }).toEqual({ exit: 3, runs: 150, unseen: 1 });
  expect(junit.report(report)).toMatch(/accepted: a known limit[^]*No run has passed|No run has passed[^]*accepted: a known limit/);
  expect(exitCodeOf({ ...report, stopped: 'fail-fast', notRun: 5 })).toBe(3);
});

test.each<[string, Seed, string, string]>([
  ['a milder cause', [[KILL], restart], 'kill+unsynced-loss', 'kill'],
  ['a more severe cause', [[KILL], unsynced], 'kill', 'kill+unsynced-loss'],
  ['a second cause in the same run', [[PROCESS, SPLIT], (has) => split(has) || restart(has)], 'partition', 'kill'],
  ['a cause that needs more', [[PROCESS, SPLIT], (has) => split(has) && restart(has)], 'kill', 'partition+kill'],
])('an accepted group does not hide %s', async (_, seed, accepted, needs) => {
  expect(await storm([seed], [accepted])).toMatchObject({ exit: 1, found: [`${needs} 1`] });
});

test('a failure is not accepted if it was not examined, or does not repeat', async () => {
  const seed: Seed = [[SPLIT], split];
  expect(await storm([seed, seed], ['partition'], 2)).toMatchObject({ exit: 1, found: ['? 1', 'partition 1'] });
  expect(await storm([seed], ['partition'], undefined, [[[SPLIT], () => false]])).toMatchObject({ exit: 1, found: ['? 1'] });
});

test('built-in scenarios share their groups, and an id with a scenario still accepts its failures', () => {
  const both = { ...plan, modules: undefined, scenarios: ['a', 'b'], seeds: 2 };
  const tally = new Tally(both.scenarios);
  for (const [at, scenario] of ['a', 'b', 'b'].entries()) tally.add(resultOf({ ...runOf(at, [[], () => true]), scenario }, at));
  const groups = (shares, ...ids) => {
    const acceptance = { reasons: new Map(ids.map((id) => [id, 'known'])), fileOf: () => 'kelpie-dst.accepted.json' };
    const builtIn = shares && new Set(both.scenarios);
    return listedGroups(tally.report(both, { ...catalogue, shares, builtIn }, { wallMs: 1, runs: 3, commandOf: () => 'run', acceptance }));
  };
  expect(groups(undefined)).toHaveLength(2);
  expect(groups(new Map())).toMatchObject([{ scenario: 'a', scenarios: { a: 1, b: 2 }, count: 3, kind: { isBuiltIn: true } }]);
  const [{ id }] = groups(new Map())[0].causes;
  expect(groups(new Map(), id)).toMatchObject([{ count: 3, accepted: 'known' }]);
  expect(groups(new Map(), id.replace('kelpie/', 'a/')).map(({ scenario, accepted }) => [scenario, accepted])).toEqual([
    ['b', undefined],
    ['a', 'known'],
  ]);
});
