/**
 * Several instances for the log of each node, each with two idempotency keys. Keys get places in the order of their first events. A place
 * is free again after a clean-up has removed its key. If the first event of a key follows a crash, the key was in the log before it. The
 * disk of the model keeps everything that is durable, so the instances of a log are not judged any more if its disk did not.
 */
import { DiskTrust } from '../../src/kelpie/events/disk-trust.js';
import type { NodeId } from '../../src/core/ports.js';
import { REPLAY_TYPES, ReplayProgress } from '../../src/kelpie/events/replay-progress.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances } from '../../src/core/mapping.js';
import { getOrInsert, type Projection, projectEvents, hashOf, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

const EVENT_TYPES = [
  'disk',
  'wal.cleanup',
  'journal.unusable',
  'drive.takeover',
  'peer.call',
  ...REPLAY_TYPES.filter((type): type is Exclude<(typeof REPLAY_TYPES)[number], 'kill' | 'exit'> => type !== 'kill' && type !== 'exit'),
] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['k1', 'k2'] as const;
type Place = (typeof PLACES)[number];

interface Entry {
  readonly key: string;
  readonly live: boolean;
  readonly status: string;
}

/** A repeated request may take up a pending operation before replay does. */
const replay = (place: Place): Observation => ({
  key: `Replay ${place}`,
  steps: [{ action: 'Replay', args: [place] }],
  still: (state) => (state['log'] as readonly Entry[]).some(({ key, live }) => key === place && live),
});

/** The process may have died after writing a mark and before its event. A mark that was not synced may be durable too. */
const maybeMarked = (place: Place): Observation => ({
  key: `maybe MarkDurable ${place}`,
  steps: [{ action: 'MarkDurable', args: [place] }],
  still: () => true,
});

/** The first request to a peer shows that the operation begins. */
const begins = (place: Place): Observation =>
  stateIs(`${place} is durable and takes effect now`, (state) =>
    (state['log'] as readonly Entry[]).some(({ key, live, status }) => key === place && live && status === 'Pending'),
  );

/** Impossible in the correct model. The events tell how many entries are left, and not always which. */
const UNREPLAYED = stateIs('the replay is over, and an entry is still pending', ({ phase, log }) => {
  return phase === 'Running' && (log as readonly Entry[]).some(({ live, status }) => !live && status === 'Pending');
});

const CRASH = step('Crash');
const RESTART = step('Restart');

/** The two places of one instance. */
interface Pair {
  readonly instance: string;
  /** Each free place, with the number of crashes of the log before it became free. */
  readonly free: Map<Place, number>;
}

interface Slot {
  readonly pair: Pair;
  readonly place: Place;
  /** The operation was appended by the running process and has not begun, and nothing else drives it. */
  awaited: boolean;
}

interface Log {
  readonly node: NodeId;
  readonly pairs: Pair[];
  readonly slots: Map<string, Slot>;
  crashes: number;
  down: boolean;
  /** Each pending operation has an event: the process appends all to a log that had none pending. */
  complete: boolean;
}

class Logs implements Projection<Type> {
  readonly #instances: Instances;
  readonly #logs = new Map<NodeId, Log>();
  readonly #disks = new DiskTrust();
  readonly #replays = new ReplayProgress();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'disk') return this.#onDisk(event);
    if (!this.#disks.trusts(event.node)) return;
    if (this.#replays.observe(event) !== undefined) {
      const log = this.#log(event.node);
      const { instance } = log.pairs[0] ?? this.#newPair(log, 'old');
      this.#instances.see(instance, UNREPLAYED);
    }
    switch (body.type) {
      case 'wal.recover':
        return this.#recovered(this.#log(event.node), body.pending);
      case 'wal.append': {
        const slot = this.#slot(this.#log(event.node), body.key, 'new');
        slot.awaited = true;
        return this.#instances.see(slot.pair.instance, step('Sync', slot.place));
      }
      case 'wal.replay': {
        const slot = this.#slot(this.#log(event.node), body.key, 'old');
        slot.awaited = false;
        return this.#instances.see(slot.pair.instance, replay(slot.place));
      }
      case 'peer.call':
        return this.#called(this.#log(event.node), body.key);
      case 'drive.takeover':
        // Another process may have begun the operation.
        for (const [key, slot] of this.#log(event.node).slots) if (body.actor === `agents:${key.split('/')[0]}`) slot.awaited = false;
        return;
      case 'journal.unusable':
        if (body.what === 'journal') this.#log(event.node).complete = false;
        return;
      case 'wal.end': {
        const { pair, place } = this.#slot(this.#log(event.node), body.key, 'old');
        return this.#instances.see(pair.instance, step('MarkDurable', place));
      }
      case 'wal.cleanup':
        return this.#cleanedUp(this.#log(event.node), body.keys);
      default:
    }
  }

  processEnded(node: NodeId): void {
    if (this.#disks.trusts(node)) this.#crashed(this.#logs.get(node));
  }

  /** An event of one disk may show that another one is unreliable too, for example if two are swapped. */
  #onDisk(event: TraceEvent): void {
    this.#disks.observe(event);
    for (const node of this.#logs.keys()) if (!this.#disks.trusts(node)) this.#lost(node);
  }

  #lost(node: NodeId): void {
    for (const { instance } of this.#logs.get(node)?.pairs ?? []) this.#instances.leave(instance, 'the disk has lost durable data');
    this.#logs.delete(node);
  }

  #log(node: NodeId): Log {
    return getOrInsert(this.#logs, node, () => ({ node, pairs: [], slots: new Map(), crashes: 0, down: false, complete: false }));
  }

  /** The slot of a key. An `old` key was in the log before the last crash, so its place must have been free then. */
  #slot(log: Log, key: string, age: 'new' | 'old'): Slot {
    const known = log.slots.get(key);
    if (known !== undefined) return known;
    const before = age === 'new' ? Number.POSITIVE_INFINITY : log.crashes;
    const isFree = ([, since]: readonly [Place, number]): boolean => since < before;
    const pair = log.pairs.find(({ free }) => [...free].some(isFree)) ?? this.#newPair(log, age);
    const places = [...pair.free].filter(isFree).map(([place]) => place);
    const place = places[hashOf(key) % places.length];
    if (place === undefined) throw new Error(`${pair.instance} has no place for ${key}`);
    pair.free.delete(place);
    const slot: Slot = { pair, place, awaited: false };
    log.slots.set(key, slot);
    return slot;
  }

  #newPair(log: Log, age: 'new' | 'old'): Pair {
    // The instance includes the previous incarnation, which wrote the entry.
    const since = age === 'new' ? log.crashes : log.crashes - 1;
    const pair: Pair = { instance: `${log.node} pair ${log.pairs.length + 1}`, free: new Map(PLACES.map((place) => [place, since])) };
    log.pairs.push(pair);
    if (age === 'old') {
      this.#instances.see(pair.instance, CRASH);
      this.#instances.see(pair.instance, RESTART);
    }
    return pair;
  }

  /** A key that is not in the log may be of an entry from before a crash whose event is missing. */
  #called(log: Log, key: string): void {
    const known = log.slots.get(key);
    if (known === undefined && !log.complete) return;
    const slot = known ?? this.#slot(log, key, 'new');
    if (known !== undefined && !known.awaited) return;
    slot.awaited = false;
    this.#instances.see(slot.pair.instance, begins(slot.place));
  }

  #crashed(log: Log | undefined): void {
    if (log === undefined || log.down) return;
    for (const slot of log.slots.values()) slot.awaited = false;
    log.down = true;
    log.crashes++;
    for (const { pair, place } of log.slots.values()) this.#instances.see(pair.instance, maybeMarked(place));
    for (const { instance } of log.pairs) this.#instances.see(instance, CRASH);
  }

  #recovered(log: Log, pending: number): void {
    // One process may close and reopen its log.
    this.#crashed(log);
    log.down = false;
    log.complete = pending === 0;
    for (const { instance } of log.pairs) this.#instances.see(instance, RESTART);
  }

  #cleanedUp(log: Log, keys: readonly string[]): void {
    for (const key of keys) {
      const slot = log.slots.get(key);
      if (slot === undefined) continue;
      this.#instances.see(slot.pair.instance, step('Cleanup', slot.place));
      log.slots.delete(key);
      slot.pair.free.set(slot.place, log.crashes);
    }
  }
}

export const mapping: Mapping<EventBody['type']> = {
  module: 'KelpieWAL',
  rank: 1,
  hidden: ['AppendEntry', 'Retry', 'Dedup', 'AppendFail', 'Ack', 'Apply', 'Complete', 'Fail', 'Tear', 'PutBack', 'Recovered'],
  ...projectEvents(EVENT_TYPES, (instances) => new Logs(instances)),
};
