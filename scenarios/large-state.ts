/**
 * States, values and results grow beyond a chunk and shrink again, are deleted, and are read by newer code. Each request is sent twice, so its large
 * result is read back. The audit at the end finds chunks that were left behind.
 */
import { Attached } from '../src/core/attached.js';
import type { Hosts } from '../src/core/hosts.js';
import type { Random } from '../src/core/ports.js';
import type { Scenario } from '../src/core/scenario.js';
import { SECOND } from '../src/core/time.js';
import { actorRef } from '../src/kelpie/ids.js';
import { CHUNK_BYTES, MESSAGE_BYTES_MAX } from '../src/kelpie/limits.js';
import type { KelpieParts } from '../src/kelpie/parts.js';
import { STEADY_NETWORK } from './builders/busy-scenario.js';
import { seen } from './builders/coverage-goals.js';
import { kelpieScenario } from './builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext } from './builders/kelpie-system.js';
import { agree, all, hasFormOf, mustFail } from './workloads/answer-checks.js';
import { ArchiveType, type Change, type Changed, fillerOf } from './workloads/archive-actor.js';
import { type BaseOperation, drawOperations, evenMoments, numbered, type OperationSlot } from './workloads/draw-operations.js';
import { combineOutcomes, LONG_DEADLINE_MICROS, type Outcome } from './workloads/history.js';

type Request = Change & Pick<BaseOperation, 'deadlineMicros'> & { readonly archive: string };
type Operation = BaseOperation & Request & { readonly kind: 'change' };

/** Many, because a later write of an actor may remove what an earlier one has left behind. */
const ARCHIVES = numbered('a', 10);
const KEYS = numbered('k', 3);
const CLIENTS = 3;
const OPERATIONS = 40;
const UPGRADES = 3;
/** Two values of half a chunk exceed the 80 KB of a batch. */
const SIZES = [10, CHUNK_BYTES / 2, CHUNK_BYTES + 1];
const READ = { clears: false, values: {}, state: 'unchanged', resultBytes: 0, deadlineMicros: LONG_DEADLINE_MICROS } as const;
const RESULT = all(hasFormOf({ stateSequence: 0, keysSequence: 0, wanted: 0, intact: 0 }), agree('wanted', 'intact'));

const types = new Attached<Hosts, ArchiveType>();

function typeIn(hosts: Hosts): ArchiveType {
  const type = types.get(hosts) ?? new ArchiveType();
  types.set(hosts, type);
  return type;
}

async function send({ client, history }: ClientContext, request: Request): Promise<void> {
  const { op, archive, deadlineMicros, resultBytes } = request;
  const once = async (): Promise<Outcome<Record<string, number>>> => {
    const outcome = await client.invoke(actorRef('archive', archive), 'change', request, { requestId: op, deadlineMicros });
    if (outcome.kind !== 'ok') return outcome;
    // The trace gets only the size of the filler.
    const { filler, ...counts } = outcome.result as Changed;
    return { kind: 'ok', result: { ...counts, wanted: resultBytes, intact: filler === fillerOf(op, resultBytes) ? resultBytes : -1 } };
  };
  const expected = resultBytes >= MESSAGE_BYTES_MAX ? { refusals: ['too-large'], answer: mustFail } : { answer: RESULT };
  await history.record({ op, kind: 'change', args: { archive }, ...expected }, async () => combineOutcomes([await once(), await once()]));
}

function drawChange(random: Random, slot: OperationSlot): Operation {
  const keys = random.shuffle(KEYS).slice(random.int(KEYS.length));
  return {
    ...slot,
    kind: 'change',
    archive: random.pick(ARCHIVES),
    clears: random.chance(1, 6),
    values: Object.fromEntries(keys.map((key) => [key, random.pick([...SIZES, null])])),
    state: random.pick<Change['state']>([10, 10, CHUNK_BYTES, CHUNK_BYTES, 'deleted', 'unchanged', 'unchanged']),
    resultBytes: random.chance(1, 6) ? random.pick([CHUNK_BYTES, CHUNK_BYTES, MESSAGE_BYTES_MAX]) : 0,
  };
}

const archives = kelpieScenario({
  id: 'large-state',
  summary: 'States, values and results outgrow a chunk and a batch of a range read, shrink again, and are read by newer code',
  invariants: allInvariantsExcept('conservation'),
  sometimes: { 'result rejected for its size': seen('invoke.end', ({ outcome }) => outcome === 'too-large') },
  chaosMicros: [8 * SECOND],
  // With so many activations, round-robin placement shows whether nodes take turns.
  knobs: { placement: { min: 0, max: 3, normal: 3 }, idleMicros: { min: 50_000, max: 2 * SECOND, normal: 500_000 } },
  targetActor: 'archive:a1',
  program: (_, { hosts }) => ({ actors: [typeIn(hosts)] }),
  openClient: (context) => ({ context, perform: (operation: Operation) => send(context, operation) }),
  draw: (random, chaosMicros) => ({
    nodes: 3,
    clients: CLIENTS,
    operations: drawOperations(random, CLIENTS, evenMoments(OPERATIONS, chaosMicros), drawChange),
  }),
  async verify({ context }) {
    for (const archive of ARCHIVES) await send(context, { ...READ, op: context.history.nextName(), archive });
  },
});

export const largeState: Scenario<KelpieParts> = {
  ...archives,
  network: STEADY_NETWORK,
  client(platform, stage, operations) {
    const upgrade = (): void => void typeIn(stage.hosts).version++;
    if (platform.node === 'c1') for (let nth = 1; nth <= UPGRADES; nth++) platform.clock.after(2 * nth * SECOND, upgrade);
    return archives.client(platform, stage, operations);
  },
};
