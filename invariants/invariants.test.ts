/** Every invariant accepts its good examples, explains its bad ones, and keeps no state between runs. */
import { hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { faults } from '../faults/index.js';
import { find } from '../runner/cases/catalogue.js';
import { impactOf } from '../src/core/fault-impact.js';
import type { TraceEvent } from '../src/core/trace.js';
import { actorLifecycle } from './fixtures/actor-lifecycle.js';
import { actorState } from './fixtures/actor-state.js';
import { agentService } from './fixtures/agent-service.js';
import { alarms } from './fixtures/alarms.js';
import { answers } from './fixtures/answers.js';
import { audits } from './fixtures/audits.js';
import { clients } from './fixtures/clients.js';
import { clusterMembership } from './fixtures/cluster-membership.js';
import { decisions } from './fixtures/decisions.js';
import { emitted } from './fixtures/events.js';
import type { Examples, Line } from './fixtures/example.js';
import { fdbTransaction } from './fixtures/fdb-transaction.js';
import { histories } from './fixtures/histories.js';
import { lease } from './fixtures/lease.js';
import { migration } from './fixtures/migration.js';
import { needless } from './fixtures/needless.js';
import { nodes } from './fixtures/nodes.js';
import { withoutSpec } from './fixtures/without-spec.js';
import { programs } from './fixtures/programs.js';
import { quantities } from './fixtures/quantities.js';
import { registry } from './fixtures/registry.js';
import { operations } from './fixtures/operations.js';
import { reminders } from './fixtures/reminders.js';
import { requests } from './fixtures/requests.js';
import { sandboxes } from './fixtures/sandboxes.js';
import { settings } from './fixtures/settings.js';
import { singleActivation } from './fixtures/single-activation.js';
import { stalls } from './fixtures/stalls.js';
import { storedClaims } from './fixtures/stored-claims.js';
import { success } from './fixtures/success.js';
import { underFaults } from './fixtures/under-faults.js';
import { checkpoint, wal } from './fixtures/wal.js';
import { gracefulWithoutTickets } from './groups/graceful-deactivation.js';
import { invariants as catalogue } from './index.js';
import { ALARM_ROWS } from './bounds/alarms/alarms-match-troubles.js';
import { PROMISES, SETTING_ROWS } from './bounds/settings/settings-are-kept.js';
import { agentOptions } from '../src/kelpie/agents/agent-options.js';
import { sandboxOptions } from '../src/kelpie/sandboxes/sandbox-options.js';
import { kelpieConfig } from '../src/kelpie/settings/config.js';
import type { EventBody } from '../src/kelpie/events/kelpie-events.js';
import { idsOf, type Invariant, invariantsWith, type ViolationDetails } from '../src/core/invariant.js';
import { InvariantChecker } from '../src/sim/trace/invariant-checker.js';

/** The rows of a table that have an id are tested like an invariant with that id. */
const invariants = [...catalogue, { ...gracefulWithoutTickets, id: 'graceful-deactivation-without-tickets' }].flatMap((whole) =>
  idsOf(whole).map((id) => ({
    ...invariantsWith([whole], (one) => one === id)[0],
    id,
    statement: whole.rows?.statements[id] ?? whole.statement,
  })),
);

const EXAMPLES: Examples = {
  ...actorLifecycle,
  ...actorState,
  ...agentService,
  ...alarms,
  ...answers,
  ...audits,
  ...checkpoint,
  ...clients,
  ...clusterMembership,
  ...decisions,
  ...fdbTransaction,
  ...histories,
  ...lease,
  ...migration,
  ...needless,
  ...nodes,
  ...withoutSpec,
  ...programs,
  ...quantities,
  ...registry,
  ...operations,
  ...reminders,
  ...requests,
  ...sandboxes,
  ...settings,
  ...singleActivation,
  ...stalls,
  ...storedClaims,
  ...success,
  ...underFaults,
  ...wal,
};

/** Invariants that one event alone can violate, or a number of events that only a count knows. */
const SHOWN_BY_ONE_EVENT: ReadonlySet<string> = new Set([
  'provider-rules-are-kept',
  'as-good-as-before',
  'answers-fit-requests',
  'assertions-hold',
  'answers-under-lease',
  'atomic-visibility',
  'bounded-queues',
  'capacity-bounds',
  'configuration-atomicity',
  'counters-are-true',
  'counts-match-settings',
  'memory-returns',
  'registry-placement-consistency',
  'reminders-are-not-lost',
  'silent-owners-are-left',
  'state-consistency',
  'untouched-journals-are-usable',
]);

/** With the impact that the simulator adds when a fault begins. */
const detailsOf = ({ type, action, fault, details }) =>
  type === 'fault' && action === 'begins' ? impactOf(find('fault', faults, fault)) : details;

/** Ten microseconds pass after each event. A number adds as many more. */
function traceOf(lines: readonly Line[]): TraceEvent[] {
  const trace: TraceEvent[] = [];
  let at = 0;
  for (const line of lines) {
    if (typeof line === 'number') {
      at += line;
      continue;
    }
    const [node, incarnation, body] = !Array.isArray(line) ? ['n1', 1, line] : line.length === 2 ? [line[0], 1, line[1]] : line;
    const index = trace.length;
    trace.push({ index, at, node, incarnation, life: incarnation, cause: index - 1, body, details: detailsOf(body) });
    at += 10;
  }
  return trace;
}

/** The first violation in these events, or the judgement at their end. */
function judge({ id, eventTypes, start }: Invariant, lines: readonly Line[]): ViolationDetails | 'unknown' | undefined {
  const checker = start(...(EXAMPLES[id]?.start ?? []));
  for (const event of traceOf(lines)) {
    if (eventTypes !== undefined && !eventTypes.includes(event.body.type)) continue;
    const violation = checker.observe(event);
    if (violation !== undefined) return violation;
  }
  return checker.finish?.();
}

/** Whether a report would say that the invariant holds after these events. */
function hasCompared(invariant: Invariant, lines: readonly Line[]): boolean {
  const [knobs = {}, messageMicros] = EXAMPLES[invariant.id]?.start ?? [];
  const checker = new InvariantChecker([invariant], knobs, 1, messageMicros);
  for (const event of traceOf(lines)) checker.observe(event);
  checker.finish(true);
  return !checker.unexercised().includes(invariant.id);
}

it('every invariant has examples', () => {
  expect(Object.keys(EXAMPLES).sort()).toEqual(invariants.map(({ id }) => id).sort());
});

// The first that an event violates gives the failure its id, which users store in `accept`.
it('the invariants of 0.11.0 keep their order, and new ones follow them', () => {
  const released = catalogue.slice(0, 109).map(({ id }) => id);
  expect(hash('sha256', released.join()).slice(0, 16)).toBe('d9dd74c6859db0a0');
});

it('every row of a table rejects an example', () => {
  const stated = invariants.flatMap((one) => Object.values(EXAMPLES[one.id].bad).map(([, lines]) => judge(one, lines)?.statement));
  const unseen = [...SETTING_ROWS, ...ALARM_ROWS].map(({ statement }) => statement).filter((statement) => !stated.includes(statement));
  expect(unseen).toEqual([]);
});

it('every setting has a promise in both directions, which names only checks that exist', () => {
  const prefixed = (prefix: string, settings: object) => Object.keys(settings).map((name) => prefix + name);
  const settings = [...prefixed('', kelpieConfig()), ...prefixed('agents.', agentOptions()), ...prefixed('sandboxPool.', sandboxOptions())];
  expect(Object.keys(PROMISES).sort()).toEqual(settings.sort());
  const named = Object.values(PROMISES).flatMap(({ atMost, atLeast }) => [atMost, atLeast].flatMap((side) => side.checkedBy ?? []));
  expect(invariants.map(({ id }) => id)).toEqual(expect.arrayContaining(named));
});

it('no invariant has something to check while only the world acts', () => {
  const phase = (name) => ({ type: 'phase', phase: name });
  const fault = (action) => ({ type: 'fault', fault: 'network/loss', label: 'loss', action });
  const lines = [
    phase('setup'),
    { type: 'boot', reason: 'start' },
    phase('chaos'),
    fault('begins'),
    { type: 'kill', reason: 'fault' },
    fault('heals'),
    phase('heal'),
    phase('verify'),
    phase('end'),
  ];
  const checker = new InvariantChecker(catalogue, {});
  for (const event of traceOf(lines)) checker.observe(event);
  expect(catalogue.flatMap(idsOf).filter((id) => !checker.unexercised().includes(id))).toEqual([]);
});

it.each([
  ['reminders-fire-once', [emitted('commit.start', { commit: 'a' }), emitted('commit.done', { commit: 'a' })]],
  ['state-consistency', [emitted('op.ok', { result: 'written' })]],
  ['durability', [emitted('wal.recover', { entries: 0 }), emitted('wal.append', { id: 1 })]],
])('%s has nothing to check in events that it only follows', (id, lines) => {
  expect(
    hasCompared(
      invariants.find((one) => one.id === id),
      lines,
    ),
  ).toBe(false);
});

describe.each(invariants.map((invariant) => [invariant.id, invariant] as const))('%s', (id, invariant) => {
  const { good, bad, undecided = {} } = EXAMPLES[id] ?? { good: {}, bad: {} };
  const goodExamples = Object.entries(good);
  const badExamples = Object.entries(bad);

  it('has a statement, and the full name of its spec operator', () => {
    expect(invariant.statement).toMatch(/^[A-Z].{40,300}\.$/);
    if (invariant.spec !== undefined) expect(invariant.spec).toMatch(/^Kelpie\w+!\w+$/);
    expect(goodExamples.length).toBeGreaterThan(0);
    expect(badExamples.length).toBeGreaterThan(0);
  });

  it.each(goodExamples)('holds for %s', (_, lines) => {
    expect(judge(invariant, lines)).toBeUndefined();
  });

  it.each(badExamples)('is violated by %s', (_, [seen, lines]) => {
    const violation = judge(invariant, lines);
    expect(violation).toMatchObject({ seen: expect.stringMatching(seen), expected: expect.stringMatching(/.{10,}/) });
    expect((violation as ViolationDetails).nodes.length).toBeGreaterThan(0);
  });

  it('counts its comparisons', () => {
    expect(invariant.start().comparisons).toBe(0);
    expect(goodExamples.some(([, lines]) => hasCompared(invariant, lines))).toBe(true);
  });

  it('names the events that contradict the one that shows the violation', () => {
    const found = badExamples.map(([, [, lines]]) => judge(invariant, lines) as ViolationDetails);
    for (const { event, witnesses = [] } of found) expect(witnesses).not.toContain(event);
    const hasWitness = found.some(({ witnesses = [] }) => witnesses.length > 0);
    expect(hasWitness, 'pass the earlier events to violationAt, or list the id in SHOWN_BY_ONE_EVENT').toBe(!SHOWN_BY_ONE_EVENT.has(id));
  });

  it.each(Object.entries(undecided))('is undecided for %s', (_, lines) => {
    expect(judge(invariant, lines)).toBe('unknown');
  });

  it('keeps no state between runs', () => {
    for (const [, [, lines]] of badExamples) judge(invariant, lines);
    for (const [, lines] of goodExamples) expect(judge(invariant, lines)).toBeUndefined();
  });

  it('ignores the events of other programs', () => {
    const others = [
      { type: 'peer.hello', actor: 'ledger:a' },
      { type: 'boot', reason: 'start' },
    ] as unknown as EventBody[];
    const [[, lines] = ['', []]] = goodExamples;
    expect(
      judge(
        invariant,
        lines.flatMap((line) => [...others, line]),
      ),
    ).toBeUndefined();
  });
});

it.each([
  ['transaction-atomicity', emitted('kv.read', { key: 'first', value: null })],
  ['no-partial-state', emitted('kv.list', { begin: '', end: null, keys: ['second'] })],
])('%s names the commit of the missing write, and not a later one', (id, read) => {
  const written = (key: string) => [
    emitted('kv.write', { key }),
    emitted('commit.start', { commit: key }),
    emitted('commit.done', { commit: key }),
  ];
  const lines = [emitted('activate.load', { state: null }), ...written('first'), ...written('second'), read];
  expect(judge(invariants.find((one) => one.id === id) as Invariant, lines)).toMatchObject({ witnesses: [3] });
});
