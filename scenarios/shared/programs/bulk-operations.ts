/** Generates the operations by which a seed has many keys, reminders, calls or actors. Its other programs then meet those. */
import type { Program, Step } from '../../../invariants/clients/programs/program.js';
import type { Micros, Random } from '../../../src/core/ports.js';
import type { Workload } from '../../../src/core/run.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { REAL_CAPACITIES } from '../../../src/kelpie/settings/capacities.js';
import { ACTORS_PER_TRANSACTION_MAX, REMINDER_MICROS_MAX } from '../../../src/kelpie/settings/limits.js';
import { numbered, pickHot } from '../workloads/draw-operations.js';
import { drawSize, type Scale } from '../workloads/scale.js';
import { type CallOperation, CROWD, isProgramOperation } from './operations.js';
import { FAR_REMINDER } from './program-client.js';

interface BulkOptions {
  readonly nodes: number;
  readonly clients: readonly number[];
  readonly chaosMicros: Micros;
  /** Those of the other programs, the busiest first. */
  readonly actors: readonly string[];
}

/** Calls that are sent at the same moment. */
type Burst = readonly Pick<CallOperation, 'actor' | 'steps' | 'from'>[];

interface Kind extends Scale {
  /** In the order of their times. */
  draw(random: Random, size: number, options: BulkOptions): readonly Burst[];
}

const DEADLINE_MICROS: Micros = 10 * SECOND;
/** More calls in a row take longer than an operation may. */
const CALLS_IN_A_ROW_MAX = 40;
/** More entries than one page of a journal. Seeds reach the limit of calls by lowering it. */
const CALLS_LARGE = 1_001;
const APPEND: Step = { do: 'state.append', value: 'one of many', how: 'in-place' };

const inTurn = (actor: string, programs: readonly Program[]): readonly Burst[] => programs.map((steps) => [{ actor, steps }]);

function manyKeys(random: Random, size: number, { actors }: BulkOptions): readonly Burst[] {
  const some = (): number => random.between(1, size);
  const options = (): object => ({ ...random.pick([{}, { limit: some() }, { limit: size - 1 }]), ...random.pick([{}, { reverse: true }]) });
  const read = (): Step =>
    random.pick<Step>([
      { do: 'kv.list', prefix: random.pick(['', 'a/', 'a/1']), ...options() },
      { do: 'kv.range', begin: random.pick(['', 'a/1']), end: random.pick(['a/9', 'b']), ...options() },
    ]);
  const change = (): Step =>
    random.pick<Step>([
      { do: 'kv.delete', key: 'a', times: some() },
      { do: 'kv.set', key: 'a', value: 'changed', times: some() },
      { do: 'kv.delete', key: `a/${some()}` },
      { do: 'kv.clear' },
    ]);
  const fill: Step = { do: 'kv.set', key: 'a', value: 'one of many', times: size };
  return inTurn(pickHot(random, actors), [[fill, read()], [read(), read()], [change(), read()], [read()]]);
}

function manyReminders(random: Random, size: number, { actors }: BulkOptions): readonly Burst[] {
  const due = random.pick([
    { name: 'many', afterMicros: SECOND },
    { name: FAR_REMINDER, afterMicros: REMINDER_MICROS_MAX },
  ]);
  const set: Step = { do: 'reminders.set', ...due, steps: random.pick([[], [APPEND]]), value: null, times: size, catches: true };
  const end = random.pick<Step>([{ do: 'reminders.cancel', name: due.name, times: random.between(1, size) }, { do: 'state.delete' }]);
  const actor = actors.find((one) => !one.startsWith('bare:')) ?? 'plain:a';
  return inTurn(actor, [[set], [{ do: 'reminders.list' }, end, { do: 'reminders.list' }]]);
}

function manyCalls(random: Random, size: number, { actors }: BulkOptions): readonly Burst[] {
  const [actor = 'plain:a', target = 'plain:b'] = random.shuffle(actors);
  const habit = size > CALLS_IN_A_ROW_MAX || random.chance(1, 2) ? ({ awaits: 'at-end' } as const) : ({ catches: true } as const);
  const call: Step = { do: 'call', actor: target, operation: 'run', steps: [APPEND], argument: null, times: size, ...habit };
  return inTurn(actor, [[call, { do: 'join' }, { do: 'throw', what: 'overloaded', runs: 1 }, APPEND]]);
}

/** One node makes all calls, so that it claims, renews and releases most of the actors together. */
function manyActors(random: Random, size: number, { nodes }: BulkOptions): readonly Burst[] {
  const from = random.pick(numbered('n', nodes));
  return [numbered(CROWD, size).map((actor) => ({ actor, steps: [APPEND], from }))];
}

const KINDS: Readonly<Record<string, Kind>> = {
  keys: { large: REAL_CAPACITIES.keysPerPage + 10, oneIn: 20, draw: manyKeys },
  reminders: { large: REAL_CAPACITIES.remindersPerActor + 1, oneIn: 40, draw: manyReminders },
  calls: { large: CALLS_LARGE, oneIn: 150, draw: manyCalls },
  actors: { large: ACTORS_PER_TRANSACTION_MAX + 10, oneIn: 80, draw: manyActors },
};

export function drawBulkOperations(random: Random, options: BulkOptions): readonly CallOperation[] {
  return Object.entries(KINDS).flatMap(([name, kind]) => {
    const own = random.fork(name);
    const size = drawSize(own, kind);
    const bursts = size === 0 ? [] : kind.draw(own, size, options);
    const moments = bursts.map(() => own.int(options.chaosMicros)).sort((a, b) => a - b);
    const client = own.pick(options.clients);
    const common = { kind: 'call', client, operation: 'run', argument: null, deadlineMicros: DEADLINE_MICROS } as const;
    return bursts.flatMap((burst, nth) =>
      burst.map((call, index) => ({ op: `c${client}-${name}${nth}.${index}`, atMicros: moments[nth] ?? 0, ...common, ...call })),
    );
  });
}

/** A call reads the clock about 20 times, and checks of timeouts allow for 30 ms. */
export const TIMED_CALLS_MAX = 40;

/** Reads of a clock take up to 20 us each. Many calls at one moment would put a node's clock far ahead of the times of its events. */
export function optionsForBulk({ operations }: Pick<Workload, 'operations'>): Pick<Scenario, 'timeInCallbacks'> {
  const calls = operations.filter(isProgramOperation).filter((operation) => operation.kind === 'call');
  const crowd = calls.filter(({ actor }) => actor.startsWith(CROWD));
  const loops = calls.flatMap(({ steps }) => steps.map((step) => (step.do === 'call' ? (step.times ?? 1) : 0)));
  return Math.max(crowd.length, ...loops) > TIMED_CALLS_MAX ? { timeInCallbacks: false } : {};
}
