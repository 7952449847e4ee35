/**
 * Lists of keys that change while they are listed. Each invocation adds and deletes items and lists them in between, so that Kelpie must
 * merge buffered and stored keys. Some invocations fail at the end and must leave all lists unchanged. A node that has lost the actor
 * meanwhile must not commit what it listed before.
 */
import type { Json } from '../src/kelpie/json.js';
import type { KelpieParts } from '../src/kelpie/parts.js';
import type { Micros } from '../src/core/ports.js';
import { agree, all, hasFormOf, isSorted, mustFail } from './workloads/answer-checks.js';
import { type HistoryEntry, type Outcome, LONG_DEADLINE_MICROS } from './workloads/history.js';
import { kelpieScenario, type WorkloadClient } from './builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext } from './builders/kelpie-system.js';
import { commitGoals, seen } from './builders/coverage-goals.js';
import type { Scenario } from '../src/core/scenario.js';
import { type Rearrange, shelf, shelfType, type ShelfView } from './workloads/key-listing-actor.js';
import { type BaseOperation, drawBurstMoments, drawOperations, pickHot, numbered } from './workloads/draw-operations.js';

type ShelfOperation = BaseOperation &
  ({ readonly kind: 'read'; readonly shelf: string } | ({ readonly kind: 'rearrange'; readonly shelf: string } & Rearrange));

const SHELVES = ['s1', 's2'];
const ITEMS = numbered('i', 8);

class ShelfClient implements WorkloadClient<ShelfOperation> {
  constructor(readonly context: ClientContext) {}

  async perform(operation: ShelfOperation): Promise<void> {
    const { history } = this.context;
    const { op, deadlineMicros } = operation;
    if (operation.kind === 'read') {
      await history.record(readEntry(op, operation.shelf), () => this.#read(operation.shelf, deadlineMicros));
      return;
    }
    const { puts, takes, spoils } = operation;
    return this.#rearrange(operation.shelf, { op, puts, takes, spoils }, deadlineMicros);
  }

  /** Puts an item on the shelf, to check that the healed system accepts writes. */
  probe(name: string): Promise<void> {
    return this.#rearrange(
      name,
      { op: this.context.history.nextName(), puts: ITEMS.slice(0, 1), takes: [], spoils: false },
      LONG_DEADLINE_MICROS,
    );
  }

  readUntilAnswered(name: string): Promise<ShelfView> {
    return this.context.history.recordUntilSuccess(
      (op) => readEntry(op, name),
      () => this.#read(name, LONG_DEADLINE_MICROS),
    );
  }

  async #rearrange(name: string, args: Rearrange, deadlineMicros: Micros): Promise<void> {
    const { client, history } = this.context;
    const actor = shelf(name);
    const entry: HistoryEntry<Json> = {
      op: args.op,
      kind: 'rearrange',
      args,
      writes: [actor.key],
      ...(args.spoils ? { refusals: ['invalid-argument'] } : {}),
      answer: args.spoils ? mustFail : hasFormOf({ stateSequence: 0, keysSequence: 0 }),
    };
    await history.record(entry, () => client.invoke(actor, 'rearrange', args, { deadlineMicros }));
  }

  /** The actor answers `read` with a `ShelfView`. */
  #read(name: string, deadlineMicros: Micros): Promise<Outcome<ShelfView>> {
    return this.context.client.invoke(shelf(name), 'read', null, { deadlineMicros }) as Promise<Outcome<ShelfView>>;
  }
}

const VIEW = all(
  hasFormOf({ stateSequence: 0, keysSequence: 0, items: [''], listed: [''], marks: [''] }),
  agree('items', 'listed'),
  isSorted('marks'),
);

const readEntry = (op: string, name: string): HistoryEntry<ShelfView> => ({
  op,
  kind: 'read',
  args: { shelf: name },
  answer: VIEW,
  shows: ({ marks }) => ({ target: shelf(name).key, marks }),
});

export const phantomList: Scenario<KelpieParts> = kelpieScenario({
  id: 'phantom-list',
  summary: 'Keys are listed while the same invocation writes and deletes them',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    'list met a limit': seen('kv.list', ({ limited }) => limited),
    'list of nothing': seen('kv.list', ({ keys }) => keys.length === 0),
    'writes rolled back': commitGoals['writes rolled back'],
    'invocation tried again': commitGoals['invocation tried again'],
  },
  knobs: { idleMicros: { min: 20_000, max: 2_000_000, normal: 300_000 } },
  targetActor: 'shelf:s1',
  program: () => ({ actors: [shelfType] }),
  openClient: (context) => new ShelfClient(context),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(8, 20), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot): ShelfOperation => {
      const name = pickHot(own, SHELVES);
      if (own.chance(1, 4)) return { ...slot, kind: 'read', shelf: name };
      const items = own.shuffle(ITEMS);
      const puts = items.slice(0, own.int(4));
      // Some of these items were put in the same invocation.
      const takes = own.shuffle([...items.slice(4, 6), ...puts]).slice(0, own.int(4));
      return { ...slot, kind: 'rearrange', shelf: name, puts, takes, spoils: own.chance(1, 6) };
    });
    return { nodes: 3, clients: 3, operations };
  },
  async verify(user) {
    await user.probe(SHELVES[0] ?? '');
    for (const name of SHELVES) await user.readUntilAnswered(name);
  },
});
