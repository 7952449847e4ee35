/**
 * The three tiers of an agent's memory (core, working and archival) near their limits. Large entries fill the working memory, so that only
 * expired entries make room. Blocks of the core memory are set, extended, moved and deleted around their limits. Changes to all tiers run
 * concurrently. Invocations fail after their changes, and nodes die, so that half of a change may be in memory but must never be in the
 * database.
 */
import type { Json } from '../../src/kelpie/values/json.js';
import type { Micros, Random } from '../../src/core/ports.js';
import { all, type AnswerCheck, hasFormOf, mustFail } from '../shared/workloads/answer-checks.js';
import { type HistoryEntry, type Outcome, LONG_DEADLINE_MICROS } from '../shared/workloads/history.js';
import { kelpieScenario, type WorkloadClient } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext } from '../shared/builders/kelpie-system.js';
import { activationGoals, commitGoals, seen } from '../shared/builders/coverage-goals.js';
import { mind, type MindAnswer, mindType, type MindView, type MemoryChange } from '../shared/workloads/agent-memory-actor.js';
import type { Scenario } from '../../src/core/scenario.js';
import { type BaseOperation, drawBurstMoments, drawOperations, pickHot } from '../shared/workloads/draw-operations.js';
import { batchSize } from '../../src/kelpie/buggify.js';

type MindOperation = BaseOperation & { readonly mind: string } & (
    | { readonly kind: 'think'; readonly thought: MemoryChange }
    | { readonly kind: 'view' }
  );

const MINDS = ['m1', 'm2'];
const KEYS = ['k1', 'k2', 'k3', 'k4', 'k5'];
const LABELS = ['log', 'persona', 'human', 'plan'];
/** Three of the long ones fill the working memory. */
const LENGTHS = [1_000, 300_000, 330_000, 400_000];

const followsTheModel: AnswerCheck = (answer) => (answer as MindAnswer).mismatches[0];

class MemoryClient implements WorkloadClient<MindOperation> {
  constructor(readonly context: ClientContext) {}

  async perform(operation: MindOperation): Promise<void> {
    const { op, deadlineMicros } = operation;
    if (operation.kind === 'think') return this.#think(operation.mind, operation.thought, deadlineMicros);
    await this.context.history.record(viewEntry(op, operation.mind), () => this.#view(operation.mind, deadlineMicros));
  }

  /** Changes all tiers that have room, to check that the healed system accepts writes. */
  probe(name: string): Promise<void> {
    return this.#think(name, { op: this.context.history.nextName(), spoils: false, kind: 'together', times: 1 }, LONG_DEADLINE_MICROS);
  }

  async viewUntilAnswered(name: string): Promise<void> {
    await this.context.history.recordUntilSuccess(
      (op) => viewEntry(op, name),
      () => this.#view(name, LONG_DEADLINE_MICROS),
    );
  }

  async #think(name: string, thought: MemoryChange, deadlineMicros: Micros): Promise<void> {
    const { client, history } = this.context;
    const actor = mind(name);
    const entry: HistoryEntry<Json> = {
      op: thought.op,
      kind: `think ${thought.kind}`,
      args: thought,
      writes: thought.kind === 'together' ? [actor.key] : [],
      ...(thought.spoils ? { refusals: ['invalid-argument'] } : {}),
      answer: thought.spoils ? mustFail : all(hasFormOf({ mismatches: [''] }), followsTheModel),
    };
    await history.record(entry, () => client.invoke(actor, 'think', thought, { deadlineMicros }));
  }

  /** The actor answers `view` with a `MindView`. */
  #view(name: string, deadlineMicros: Micros): Promise<Outcome<MindView>> {
    return this.context.client.invoke(mind(name), 'view', null, { deadlineMicros }) as Promise<Outcome<MindView>>;
  }
}

const viewEntry = (op: string, name: string): HistoryEntry<MindView> => ({
  op,
  kind: 'view',
  args: { mind: name },
  answer: all(hasFormOf({ mismatches: [''], marks: [''] }), followsTheModel),
  // A search finds the latest passages first.
  shows: ({ marks }) => ({ target: mind(name).key, marks: marks.toReversed(), inOrder: true }),
});

const KINDS = ['keep', 'keep', 'keep', 'forget', 'block', 'block', 'move', 'together', 'together'] as const;
/** For the seeds that fill the working memory again and again. */
const FILLING_KINDS = ['keep', 'keep', 'keep', 'keep', 'forget', 'together'] as const;

/** For the seeds that take the blocks of the core memory to their limits. */
const BLOCK_KINDS = ['block', 'block', 'block', 'block', 'move', 'together'] as const;

function drawMemoryChange(random: Random, op: string, kinds: readonly MemoryChange['kind'][]): MemoryChange {
  const spoils = random.chance(1, 8);
  const label = pickHot(random, LABELS);
  switch (random.pick(kinds)) {
    case 'keep': {
      const ttlMicros = random.chance(2, 3) ? random.between(100_000, 3_000_000) : null;
      return { op, spoils, kind: 'keep', key: random.pick(KEYS), length: random.pick(LENGTHS), ttlMicros };
    }
    case 'forget':
      return { op, spoils, kind: 'forget', key: random.pick(KEYS) };
    case 'block':
      return {
        op,
        spoils,
        kind: 'block',
        how: random.pick(['set', 'append', 'append', 'delete'] as const),
        label,
        length: random.between(0, 17_000),
      };
    case 'move':
      return { op, spoils, kind: 'move', label, index: random.int(LABELS.length) };
    case 'together':
      return { op, spoils, kind: 'together', times: random.between(2, 4) };
  }
}

export const memoryTiers: Scenario = kelpieScenario({
  id: 'memory-tiers',
  summary: 'The memory of agents is filled to its limits, expires, and is changed concurrently',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    'writes rolled back': commitGoals['writes rolled back'],
    'actor deactivated for idleness': activationGoals['actor deactivated for idleness'],
    'more than three keys written in one invocation': seen('commit.start', ({ writes }) => writes.length > 3),
  },
  // Without clock faults: entries expire by the wall clock, and the actor must know which have expired.
  offers: ['network', 'process', 'schedule', 'database', 'cluster'],
  knobs: { idleMicros: { min: 50_000, max: 5_000_000, normal: 500_000 } },
  targetActor: 'mind:m1',
  program: (platform) => ({
    actors: [mindType((max) => batchSize(platform, max, 'kv/short-page'))],
  }),
  openClient: (context) => new MemoryClient(context),
  draw(random, chaosMicros) {
    const kinds = random.fork('filling').chance(1, 2) ? FILLING_KINDS : random.fork('blocks').pick([KINDS, BLOCK_KINDS, BLOCK_KINDS]);
    // Blocks are small, so their changes cost little.
    const count = random.fork('sizes').between(12, 30) * (kinds === BLOCK_KINDS ? 3 : 1);
    const moments = drawBurstMoments(random.fork('moments'), count, chaosMicros);
    const operations = drawOperations(random, 2, moments, (own, slot): MindOperation => {
      const name = pickHot(own, MINDS);
      if (own.chance(1, 8)) return { ...slot, kind: 'view', mind: name };
      return { ...slot, kind: 'think', mind: name, thought: drawMemoryChange(own, slot.op, kinds) };
    });
    return { nodes: 3, clients: 2, operations };
  },
  async verify(user) {
    await user.probe(MINDS[0] ?? '');
    for (const name of MINDS) await user.viewUntilAnswered(name);
  },
});
