/**
 * Follows from a trace how each node replays its write-ahead log, and notices one that has stopped before the end. Replay takes up every
 * pending entry that recovery found, in order. It starts immediately and continues immediately after each entry. Only an operation that
 * cannot be carried out yet makes it wait.
 */
import type { EventBody } from './kelpie-events.js';
import type { Micros } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';

/** The others show that the process runs. */
export const REPLAY_TYPES = [
  'wal.recover',
  'wal.replay',
  'wal.end',
  'wal.append',
  'node.stop',
  'stop',
  'kill',
  'exit',
  'pause',
  'lease.renew',
  'checkpoint.save',
  'request.accept',
] as const satisfies readonly EventBody['type'][];

export interface Replay {
  readonly node: string;
  readonly incarnation: number;
  /** Number of entries that were pending. */
  readonly pending: number;
  /** Entries with lower ids existed at the recovery. */
  readonly nextId: number;
  /** Index of its event. */
  readonly event: number;
  readonly taken: Set<number>;
  readonly replayed: Set<number>;
  /** Since when replay should have taken up the next entry. */
  dueSince: Micros | undefined;
}

/** Between two entries the process waits for nothing. */
const NEXT_ENTRY_MICROS_MAX: Micros = 1_000_000;

type LateReplay = Replay & { readonly dueSince: Micros };

function lateAt(at: Micros, replay: Replay | undefined): LateReplay | undefined {
  const dueSince = replay?.dueSince;
  return replay === undefined || dueSince === undefined || at - dueSince <= NEXT_ENTRY_MICROS_MAX ? undefined : { ...replay, dueSince };
}

export class ReplayProgress {
  /** By incarnation of a node. */
  readonly #replays = new Map<string, Replay>();
  /** A node may be told to stop before it has read its log. It then replays nothing. */
  readonly #stopping = new Set<string>();

  /** Returns the replay of the event's node if it has stopped and entries are left. */
  observe(event: TraceEvent): LateReplay | undefined {
    const body = event.body as EventBody;
    const incarnation = `${event.node} ${event.incarnation}`;
    const replay = this.#replays.get(incarnation);
    switch (body.type) {
      case 'wal.recover':
        if (this.#stopping.has(incarnation)) return undefined;
        this.#replays.set(incarnation, {
          node: event.node,
          incarnation: event.incarnation,
          pending: body.pending,
          nextId: body.nextId,
          event: event.index,
          taken: new Set(),
          replayed: new Set(),
          dueSince: body.pending > 0 ? event.at : undefined,
        });
        return undefined;
      case 'wal.replay':
        replay?.taken.add(body.id);
        replay?.replayed.add(body.id);
        if (replay !== undefined) replay.dueSince = undefined;
        return undefined;
      case 'wal.end':
        if (replay === undefined || body.id >= replay.nextId) return undefined;
        replay.taken.add(body.id);
        if (replay.replayed.has(body.id) && replay.taken.size < replay.pending) replay.dueSince ??= event.at;
        return undefined;
      case 'node.stop':
        this.#stopping.add(incarnation);
        return void this.#replays.delete(incarnation);
      case 'stop':
      case 'kill':
      case 'crash':
      case 'exit':
      case 'pause':
        this.#replays.delete(incarnation);
        return undefined;
      default:
        return lateAt(event.at, replay);
    }
  }

  /** A replay that has stopped, of this incarnation or else of any. */
  late(at: Micros, of?: Pick<TraceEvent, 'node' | 'incarnation'>): LateReplay | undefined {
    const replays = of === undefined ? [...this.#replays.values()] : [this.#replays.get(`${of.node} ${of.incarnation}`)];
    return replays.flatMap((replay) => lateAt(at, replay) ?? []).find(({ taken, pending }) => taken.size < pending);
  }
}
