/**
 * Makes a scenario for one part of Kelpie's storage, the write-ahead log or the checkpoints. Independent servers store puts on their own
 * disks, and clients put and read. A server acknowledges a put when it is durable, and every later read must show it, whatever crashed in
 * between.
 */
import { Deadlines } from '../../../src/kelpie/primitives/deadlines.js';
import { isKelpieErrorCode, isRetriable, KelpieError } from '../../../src/kelpie/values/errors.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { pauseMicros } from '../../../src/kelpie/primitives/retry.js';
import { Rpc } from '../../../src/kelpie/calls/rpc.js';
import { Emitter } from '../../../src/kelpie/emitter.js';
import type { Micros, NodeId, Platform, Random } from '../../../src/core/ports.js';
import { describeEvent, type EventDescription } from '../../../src/core/event-descriptions.js';
import type { Workload } from '../../../src/core/run.js';
import type { Budget, Capability } from '../../../src/core/seams.js';
import { ClusterConvergence } from './cluster-convergence.js';
import { all, hasFormOf, isExactly, isSorted } from '../workloads/answer-checks.js';
import { type HistoryEntry, History, combineOutcomes, type Outcome, LONG_DEADLINE_MICROS } from '../workloads/history.js';
import { KELPIE_MEANS } from './kelpie-means.js';
import { HeldResources } from './held-resources.js';
import { DRIFT_PARTS_PER_MILLION_MAX, kelpieTopicOf, performOnSchedule, SKEW_MICROS_MAX } from './kelpie-system.js';
import { type Scenario, type Stage, serverIds } from '../../../src/core/scenario.js';
import { type BaseOperation, drawBurstMoments, drawOperations, numbered } from '../workloads/draw-operations.js';
import { SECOND } from '../../../src/core/time.js';

const ATTEMPT_MICROS: Micros = SECOND;
/** The servers are independent, so more than two would add nothing. */
const NODES = 2;
const CONVERGENCE_MICROS: Micros = 120 * SECOND;

/** How a read sorts the puts: by their names, or by the moments at which they took effect. */
type ReadOrder = 'by-name' | 'by-effect';

/** The storage of one server. All methods may throw `KelpieError`. */
export interface Storage {
  /** Recovers from the disk. Called again after a retriable error, and before all other methods. */
  open(): Promise<void>;
  /** Resolves when the put is durable. A repeated put with the same name counts once. */
  put(op: string): Promise<void>;
  /**
   * The names of all puts that were durable at the time of the call. A later put may be included if all that became durable before it are
   * included too.
   */
  read(): Promise<readonly string[]>;
  close(): Promise<void>;
}

export type StorageView = { readonly marks: readonly string[] };
type StorageOperation = BaseOperation & { readonly node: NodeId } & (
    | {
        readonly kind: 'put';
        /** The number of different puts that are sent at once. */
        readonly times: number;
        /** How often each of them is sent at once. */
        readonly copies: number;
      }
    | { readonly kind: 'read' }
  );

export type StorageWorkload = Workload & { readonly lyingDisks: boolean; readonly operations: readonly StorageOperation[] };

/** `code` is the error code, or null for a success. */
type Reply = { readonly code: string | null; readonly marks: readonly string[] };

const UNOPENED: EventDescription<unknown> = { sentence: () => 'cannot open its storage, and refuses every request', importance: 90 };

/** Serves puts and reads until the server is stopped. */
async function serveStorage(platform: Platform, storage: Storage): Promise<void> {
  const { clock, lifecycle, random } = platform;
  const deadlines = new Deadlines(clock);
  const rpc = new Rpc(platform, deadlines, new Emitter(platform.tracer));
  let phase: 'opening' | 'open' | 'stopped' = 'opening';
  const answer = async (handle: () => Promise<readonly string[]>): Promise<Json> => {
    try {
      if (phase !== 'open') throw new KelpieError('node-unavailable', `${platform.node} is ${phase}`);
      return { code: null, marks: await handle() } satisfies Reply;
    } catch (error) {
      return { code: KelpieError.from(error).code, marks: [] } satisfies Reply;
    }
  };
  rpc.handle('put', (body) => answer(() => storage.put((body as { readonly op: string }).op).then(() => [])));
  rpc.handle('read', () => answer(() => storage.read()));
  const ended = new Promise<void>((resolve) => {
    lifecycle.onStop(async () => {
      phase = 'stopped';
      rpc.close();
      deadlines.close();
      await storage.close();
      await platform.transport.close();
      resolve();
    });
  });
  rpc.listen();
  // A function, because TypeScript does not see that `onStop` changes `phase` during an await.
  const stopped = (): boolean => phase === 'stopped';
  for (let tries = 1; !stopped(); tries++) {
    try {
      await storage.open();
      if (!stopped()) phase = 'open';
      break;
    } catch (error) {
      // Permanent damage needs an operator. The server keeps refusing requests.
      const { retriable, code, message } = KelpieError.from(error);
      if (!retriable) {
        const event = { type: 'storage.unopened', code };
        describeEvent(event, UNOPENED);
        platform.tracer.emit(event, message);
        break;
      }
      await clock.sleep(pauseMicros(tries, random));
    }
  }
  await ended;
}

/** A client of all servers. */
class StorageClient {
  readonly #platform: Platform;
  readonly #rpc: Rpc;
  readonly #history: History;
  readonly #order: ReadOrder;

  /** @param series makes the names of its own operations unique. */
  constructor(platform: Platform, order: ReadOrder, series?: string) {
    this.#platform = platform;
    this.#order = order;
    this.#rpc = new Rpc(platform, new Deadlines(platform.clock), new Emitter(platform.tracer));
    this.#rpc.listen();
    this.#history = new History(platform, series);
  }

  async perform(operation: StorageOperation): Promise<void> {
    const { op, node, deadlineMicros } = operation;
    if (operation.kind === 'read') {
      await this.#history.record(this.#readEntry(op, node), () => this.#ask(node, 'read', null, deadlineMicros));
      return;
    }
    const names = Array.from({ length: operation.times }, (_, i) => (i === 0 ? op : `${op}.${i}`));
    await Promise.all(names.map((name) => this.#put(node, name, operation.copies, deadlineMicros)));
  }

  /** Sends a put to the server, to check that it accepts writes after healing. */
  probe(node: NodeId): Promise<void> {
    return this.#put(node, this.#history.nextName(), 1, LONG_DEADLINE_MICROS);
  }

  async readUntilAnswered(node: NodeId): Promise<void> {
    await this.#history.recordUntilSuccess(
      (op) => this.#readEntry(op, node),
      () => this.#ask(node, 'read', null, LONG_DEADLINE_MICROS),
    );
  }

  async #put(node: NodeId, op: string, copies: number, deadlineMicros: Micros): Promise<void> {
    await this.#history.record({ op, kind: 'put', args: { node }, writes: [node], answer: isExactly({ marks: [] }) }, async () => {
      const send = (): Promise<Outcome<StorageView>> => this.#ask(node, 'put', { op }, deadlineMicros);
      return combineOutcomes(await Promise.all(Array.from({ length: copies }, send)));
    });
  }

  #readEntry(op: string, node: NodeId): HistoryEntry<StorageView> {
    const form = hasFormOf({ marks: [''] });
    return {
      op,
      kind: 'read',
      args: { node },
      answer: this.#order === 'by-name' ? all(form, isSorted('marks')) : form,
      shows: ({ marks }) => ({ target: node, marks, ...(this.#order === 'by-effect' ? { inOrder: true } : {}) }),
    };
  }

  /**
   * Sends a request, and repeats it after a retriable error until the deadline. Once an attempt had no certain result, the outcome is
   * unknown unless a later attempt succeeds, because that attempt may still take effect.
   */
  async #ask(node: NodeId, kind: 'put' | 'read', body: Json, deadlineMicros: Micros): Promise<Outcome<StorageView>> {
    const { clock, random } = this.#platform;
    const deadline = clock.monotonicMicros() + deadlineMicros;
    let unsure = false;
    let code = 'timeout';
    for (let tries = 1; ; tries++) {
      const left = deadline - clock.monotonicMicros();
      if (left <= 0) break;
      const waitsMicros = Math.min(ATTEMPT_MICROS, left);
      const reply = await this.#rpc.request(node, kind, body, waitsMicros);
      if (reply.kind === 'reply') {
        const answer = reply.body as Reply;
        if (answer.code === null) return { kind: 'ok', result: { marks: answer.marks } };
        code = answer.code;
        unsure ||= code === 'commit-unknown';
        if (!isKelpieErrorCode(code) || !isRetriable(code)) break;
      } else {
        unsure ||= reply.kind === 'timeout';
        // The last attempt may be cut short by the deadline. Then an earlier error code says more than `timeout`.
        if (waitsMicros === ATTEMPT_MICROS) code = 'timeout';
      }
      await clock.sleep(pauseMicros(tries, random));
    }
    return { kind: unsure ? 'unknown' : 'error', error: { code } };
  }
}

/** Without `network`: these scenarios test disks. */
const OFFERS: readonly Capability[] = ['disk', 'process', 'clock', 'schedule', 'database'];
const FAULT_FACTOR = 3;

export function storageScenario(
  design: Pick<Scenario, 'id' | 'summary' | 'invariants' | 'sometimes' | 'knobs' | 'chaosMicros'> & {
    /** Whether the disks lie in half of the cases. False where a disk is the only copy. */
    readonly lyingDisks: boolean;
    readonly order: ReadOrder;
    storage(platform: Platform, stage: Stage & { readonly workload: StorageWorkload }): Storage;
  },
): Scenario {
  const { storage, lyingDisks, order, ...rest } = design;
  return {
    ...rest,
    offers: OFFERS,
    means: KELPIE_MEANS,
    faultFactor: FAULT_FACTOR,
    parts: undefined,
    convergenceMicros: CONVERGENCE_MICROS,
    timeInCallbacks: false,
    topicOf: kelpieTopicOf,
    rounds: [1, 2],
    draw: (random, chaosMicros, rounds = 1) => drawStorageWorkload(random, rounds * chaosMicros, lyingDisks),
    // The servers are independent, so all may be down at once.
    budget: (workload, chaosMicros): Budget => ({
      nodes: serverIds(workload),
      clients: numbered('c', workload.clients),
      downMax: workload.nodes,
      lyingDisksMax: (workload as StorageWorkload).lyingDisks ? workload.nodes : 0,
      clockSkewMicrosMax: SKEW_MICROS_MAX,
      clockDriftPpmMax: DRIFT_PARTS_PER_MILLION_MAX,
      chaosMicros,
    }),
    serve(unwatched, stage) {
      const { platform } = new HeldResources(unwatched);
      return serveStorage(platform, storage(platform, { ...stage, workload: stage.workload as StorageWorkload }));
    },
    client(platform, _, operations) {
      const client = new StorageClient(platform, order);
      return performOnSchedule(platform, operations as readonly StorageOperation[], (operation) => client.perform(operation));
    },
    async verify(platform, stage) {
      const client = new StorageClient(platform, order, `verify${stage.round().number}-`);
      for (const node of serverIds(stage.workload)) {
        await client.probe(node);
        // A recovery that went wrong may show only in the next one, after a write. Crashes are left to faults, so that reports can name them.
        const server = stage.servers?.get(node);
        await server?.stop();
        server?.restart();
        await client.readUntilAnswered(node);
      }
    },
    convergence: () => new ClusterConvergence(''),
  };
}

function drawStorageWorkload(random: Random, workMicros: Micros, mayLie: boolean): StorageWorkload {
  const size = random.fork('sizes');
  const clients = size.between(2, 3);
  const moments = drawBurstMoments(random.fork('moments'), size.between(15, 45), workMicros);
  const operations = drawOperations(random, clients, moments, (own, slot): StorageOperation => {
    // The first server is hot.
    const node = own.chance(1, 2) ? 'n1' : own.pick(numbered('n', NODES));
    if (own.chance(1, 6)) return { ...slot, kind: 'read', node };
    const times = own.chance(1, 3) ? own.between(2, 4) : 1;
    return { ...slot, kind: 'put', node, times, copies: own.chance(1, 4) ? own.between(2, 3) : 1 };
  });
  return { nodes: NODES, clients, lyingDisks: mayLie && size.chance(3, 4), operations };
}
