/**
 * Several instances for the log of each node, each with two idempotency keys. Keys get places in the order of their first events. A place
 * is free again after a clean-up has removed its key. If the first event of a key follows a crash, the key was in the log before it. The
 * disk of the model keeps everything that is durable, so the instances of a log are not judged any more if its disk did not.
 */
import { DiskTrust } from '../../src/kelpie/events/disk-trust.js';
import type { NodeId } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import type { Mapping, Observation, Instances, SpecState } from '../../src/core/mapping.js';
import { type Projection, projectEvents, hashOf, type BodyOf, stateIs, step } from '../projection.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { LOG_TYPES, LOST_DATA, withValues } from './values.js';

const EVENT_TYPES = [...LOG_TYPES, 'drive.takeover'] as const;
type Type = (typeof EVENT_TYPES)[number];

const PLACES = ['k1', 'k2'] as const;
type Place = (typeof PLACES)[number];

const has = (state: SpecState, variable: string, place: Place): boolean =>
  (state[variable] as { readonly $set: readonly (readonly [id: number, key: string])[] }).$set.some(([, key]) => key === place);

const begins = (place: Place): Observation =>
  stateIs(`${place} is durable and takes effect now`, (state) => has(state, 'acked', place) && !has(state, 'ended', place));
const BEGINS = { k1: begins('k1'), k2: begins('k2') } as const;

/** Impossible in the correct model. The events tell how many entries are left, and not always which. */
const UNREPLAYED = stateIs('the replay is over, and an entry is still pending', (state) => {
  return state['phase'] === 'Running' && PLACES.some((place) => has(state, 'waiting', place));
});

const CRASH = step('Crash');
const RESTART = step('Restart');
const RECOVERED = step('Recovered');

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
  /** The id of its entry, and the number of crashes of the log when that was first seen. */
  entry?: { readonly id: number; readonly crashes: number };
}

interface Log {
  /** The keys of removed entries. The step of one may still be tried again, without the log. */
  readonly removed: Set<string>;
  readonly node: NodeId;
  readonly pairs: Pair[];
  readonly slots: Map<string, Slot>;
  crashes: number;
  down: boolean;
  /** Each pending operation has an event: the process appends all to a log that had none pending. */
  complete: boolean;
  /** How many of the entries below `nextId` were pending at the last start, and have not ended. */
  waiting: number;
  nextId: number;
}

class Logs implements Projection<Type> {
  readonly #instances: Instances;
  readonly #logs = new Map<NodeId, Log>();
  readonly #disks = new DiskTrust();

  constructor(instances: Instances) {
    this.#instances = instances;
  }

  observe(body: BodyOf<Type>, event: TraceEvent): void {
    if (body.type === 'disk') return this.#onDisk(event);
    if (!this.#disks.trusts(event.node)) return;
    switch (body.type) {
      case 'wal.recover':
        return this.#recovered(this.#log(event.node), body);
      case 'wal.append': {
        const slot = this.#slotOfEntry(this.#log(event.node), body, 'new');
        slot.awaited = true;
        return this.#instances.see(slot.pair.instance, step('Ack', slot.place));
      }
      case 'wal.replay': {
        const slot = this.#slotOfEntry(this.#log(event.node), body, 'old');
        slot.awaited = false;
        return this.#instances.see(slot.pair.instance, step('Replay', slot.place));
      }
      case 'wal.replayed': {
        const log = this.#log(event.node);
        for (const { instance } of log.pairs) this.#instances.see(instance, RECOVERED);
        if (log.waiting > 0) this.#instances.see((log.pairs[0] ?? this.#newPair(log, 'old')).instance, UNREPLAYED);
        return;
      }
      case 'wal.apply': {
        const log = this.#log(event.node);
        const { pair, place } = this.#slotOfEntry(log, body, log.complete ? 'new' : 'old');
        return this.#instances.see(pair.instance, BEGINS[place]);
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
        const log = this.#log(event.node);
        const slot = this.#slotOfEntry(log, body, 'old');
        if (body.id < log.nextId) log.waiting--;
        // A step can fail before its call, as on a damaged record. The agent still has it, and it is tried again without the log.
        if (body.status === 'failed') slot.awaited = false;
        return this.#instances.see(slot.pair.instance, step('MarkDurable', slot.place));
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
    for (const { instance } of this.#logs.get(node)?.pairs ?? []) this.#instances.leave(instance, LOST_DATA);
    this.#logs.delete(node);
  }

  #log(node: NodeId): Log {
    return this.#logs.getOrInsertComputed(node, () => ({
      node,
      pairs: [],
      slots: new Map(),
      removed: new Set(),
      crashes: 0,
      down: false,
      complete: false,
      waiting: 0,
      nextId: 0,
    }));
  }

  /** A key that has another id after a crash was cleaned up by a process that died before its event. */
  #slotOfEntry(log: Log, { key, id }: { readonly key: string; readonly id: number }, age: 'new' | 'old'): Slot {
    const former = log.slots.get(key)?.entry;
    if (former !== undefined && former.id !== id && former.crashes < log.crashes) this.#cleanedUp(log, [key]);
    const slot = this.#slot(log, key, age);
    slot.entry ??= { id, crashes: log.crashes };
    return slot;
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
    if (known === undefined && (!log.complete || log.removed.has(key))) return;
    const slot = known ?? this.#slot(log, key, 'new');
    if (known !== undefined && !known.awaited) return;
    slot.awaited = false;
    this.#instances.see(slot.pair.instance, BEGINS[slot.place]);
  }

  #crashed(log: Log | undefined): void {
    if (log === undefined || log.down) return;
    for (const slot of log.slots.values()) slot.awaited = false;
    log.down = true;
    log.crashes++;
    for (const { instance } of log.pairs) this.#instances.see(instance, CRASH);
  }

  #recovered(log: Log, { pending, nextId }: BodyOf<'wal.recover'>): void {
    // One process may close and reopen its log.
    this.#crashed(log);
    log.down = false;
    log.complete = pending === 0;
    log.waiting = pending;
    log.nextId = nextId;
    for (const { instance } of log.pairs) this.#instances.see(instance, RESTART);
  }

  #cleanedUp(log: Log, keys: readonly string[]): void {
    for (const key of keys) {
      log.removed.add(key);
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
  hidden: ['AppendEntry', 'Sync', 'Tear', 'Apply', 'Complete', 'Fail'],
  withValues,
  ...projectEvents(EVENT_TYPES, (instances: Instances) => new Logs(instances)),
};
