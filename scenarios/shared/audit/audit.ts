/**
 * Audits the database: reads all records of Kelpie at one version and emits what they hold. It writes nothing and needs no node, so it may
 * run while the cluster works. Invariants judge the events; this file only reports.
 */
import type { AuditEvent, StoredValue } from '../../../src/kelpie/events/kelpie-events.js';
import { type Bytes, DatabaseError, type KeyValue, type Micros, type NodeId, type Platform } from '../../../src/core/ports.js';
import { Emitter } from '../../../src/kelpie/emitter.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { type ActorKey, parseActorKey } from '../../../src/kelpie/values/ids.js';
import { utf8 } from '../../../src/kelpie/values/json.js';
import { ANY_ACTOR, isDeclared, keyText, patternOf } from './key-patterns.js';
import { ActorKeys, join, registryKeys, reminderIndexKeys, repeatPrefixes, span } from '../../../src/kelpie/storage/keys.js';
import { EMPTY_HEAD, headRecord, leaseRecord, nodeRecord, placementRecord } from '../../../src/kelpie/storage/records.js';
import { decodeReminder, reminderKeys } from '../../../src/kelpie/reminders/reminder-records.js';
import { chunkCount, chunkKey, storedChecksum, unseal } from '../../../src/kelpie/storage/sealed.js';
import { readRange } from '../../../src/kelpie/storage/store.js';

/** Limit of an audit, because one transaction must read everything before its version is too old. */
const AUDIT_KEYS_MAX = 20_000;
const AUDIT_RETRIES_MAX = 4;
const AUDIT_MICROS: Micros = 20_000_000;
/** Misplaced keys that are listed by name. */
const MISPLACED_MAX = 20;

const ALL = span(utf8('kelpie/'));
const NODE_KEY = patternOf(registryKeys.nodes);
const PLACEMENT_KEY = patternOf(registryKeys.placements);
const LEASE_KEY = patternOf(registryKeys.leases);
const HELD_KEY = patternOf(registryKeys.heldBy);
const DUE_KEY = patternOf(reminderIndexKeys.duePrefix);
const ACTOR_KEYS = (['head', 'state', 'kv', 'stateChunks', 'kvChunks', 'allOutcomes', 'reminders'] as const).map((family) => ({
  family,
  pattern: patternOf(ANY_ACTOR[family]),
}));
/**
 * Each family of keys, with the key of the owner that its first name stands for. A lease is kept for as long as its actor has any key. Members
 * are left out, since they and their nodes are forgotten by different transactions.
 */
const OWNERS = (
  [
    [[registryKeys.presence, registryKeys.termStamp], registryKeys.node],
    [[ANY_ACTOR.all, ANY_ACTOR.expiry, `${repeatPrefixes.JOURNALS}*/`, `${repeatPrefixes.DUE_TIMES}*/`], registryKeys.lease],
    [[ANY_ACTOR.state, ANY_ACTOR.kv, ANY_ACTOR.reminders, ANY_ACTOR.allOutcomes], (actor: ActorKey) => new ActorKeys(actor).head],
    [[ANY_ACTOR.allOutcomes], (actor: ActorKey) => new ActorKeys(actor).expiry],
  ] as const
).flatMap(([families, ownerOf]) => families.map((family) => ({ pattern: patternOf(family), ownerOf })));
/** What follows the prefix of due times. */
const DUE_ENTRY = /^\d+\/([^/]+)\/[^/]+$/;
/** What follows the prefix of outcomes. Chunks of an outcome follow its key and a zero byte. */
const OUTCOME_ENTRY = /^(\d+)\/([^\0]+)(\0[^]*)?$/;

/** A value of an actor, and the prefix of its chunks. */
interface Value {
  readonly what: 'state' | 'key' | 'outcome';
  /** The key within the actor's space, or the request of an outcome; empty for the state. */
  readonly name: string;
  readonly stored: Bytes;
  readonly chunks: Bytes;
}

/** The records of one actor. */
class ActorFacts {
  readonly keys: ActorKeys;
  placement: Bytes | undefined;
  lease: Bytes | undefined;
  head: Bytes | undefined;
  readonly heldBy: NodeId[] = [];
  readonly values: Value[] = [];
  readonly epochs = new Set<number>();
  /** By name. */
  readonly reminders = new Map<string, Bytes>();
  /** Keys of their due times, as text. */
  readonly dueKeys = new Set<string>();
  /** By key, as text. */
  readonly chunks = new Map<string, Bytes>();

  constructor(readonly actor: string) {
    this.keys = new ActorKeys(parseActorKey(actor).key);
  }
}

/**
 * Emits an event for each node and actor, and `audit.end` at the end. Only `audit.end` with `complete: false` is emitted when there are too
 * many keys or the database does not answer.
 */
export async function auditDatabase({ database, tracer }: Pick<Platform, 'database' | 'tracer'>): Promise<void> {
  const emitter = new Emitter(tracer);
  const transaction = database.transaction({ retryLimit: AUDIT_RETRIES_MAX, timeoutMicros: AUDIT_MICROS });
  for (;;) {
    try {
      const readVersion = await transaction.getReadVersion();
      const items = await readRange(transaction.snapshot, ALL.begin, ALL.end, AUDIT_KEYS_MAX + 1);
      if (items.length > AUDIT_KEYS_MAX) break;
      for (const event of await eventsOf(items, readVersion)) emitter.emit(event);
      return;
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      try {
        await transaction.onError(error);
      } catch {
        break;
      }
    }
  }
  emitter.emit({ type: 'audit.end', complete: false, misplaced: [] });
}

async function eventsOf(items: readonly KeyValue[], readVersion: number): Promise<readonly AuditEvent[]> {
  const nodes: AuditEvent[] = [];
  const actors = new Map<string, ActorFacts>();
  const misplaced = orphansOf(items);
  for (const item of items) {
    const text = keyText(item.key);
    try {
      const node = nodeOf(text, item);
      if (node !== undefined) nodes.push(node);
      else if (!takeIn(actors, text, item)) misplaced.push(text);
    } catch (error) {
      if (!(error instanceof KelpieError)) throw error;
      misplaced.push(text);
    }
  }
  const sorted = [...actors.values()].sort((a, b) => (a.actor < b.actor ? -1 : 1));
  const events: AuditEvent[] = [];
  for (const facts of sorted) events.push(await actorOf(facts, readVersion));
  return [...nodes, ...events, { type: 'audit.end', complete: true, misplaced: misplaced.slice(0, MISPLACED_MAX) }];
}

function orphansOf(items: readonly KeyValue[]): string[] {
  const keys = new Set(items.map(({ key }) => keyText(key)));
  return [...keys].flatMap((key) =>
    OWNERS.flatMap(({ pattern, ownerOf }) => {
      const [, name] = pattern.exec(key) ?? [];
      const owner = name === undefined ? key : keyText(ownerOf(name as ActorKey));
      return keys.has(owner) ? [] : [`${key} without ${owner}`];
    }),
  );
}

/** The event for a node record; undefined for other keys. Errors: `corrupted`. */
function nodeOf(text: string, { value }: KeyValue): AuditEvent | undefined {
  const [, node] = NODE_KEY.exec(text) ?? [];
  const record = node === undefined ? undefined : nodeRecord.decode(value, node);
  if (record === undefined) return undefined;
  return { type: 'audit.node', member: record.node, nodeLife: record.life, status: record.status, count: record.count };
}

/**
 * Adds a record to its actor, if its family is audited. Returns false if the runtime has no such key. Errors: `invalid-argument`,
 * `too-large` for an illegal name.
 */
function takeIn(actors: Map<string, ActorFacts>, text: string, { key, value }: KeyValue): boolean {
  const of = (actor: string): ActorFacts => {
    const facts = actors.get(actor) ?? new ActorFacts(actor);
    actors.set(actor, facts);
    return facts;
  };
  const [, placed] = PLACEMENT_KEY.exec(text) ?? [];
  if (placed !== undefined) of(placed).placement = value;
  const [, leased] = LEASE_KEY.exec(text) ?? [];
  if (leased !== undefined) of(leased).lease = value;
  const [, holder, held] = HELD_KEY.exec(text) ?? [];
  if (holder !== undefined && held !== undefined) of(held).heldBy.push(holder);
  const [, due] = DUE_KEY.exec(text) ?? [];
  if (due !== undefined) of(DUE_ENTRY.exec(due)?.[1] ?? '').dueKeys.add(text);
  const own = ACTOR_KEYS.find(({ pattern }) => pattern.test(text));
  if (own === undefined) return isDeclared(text);
  const [, actor = '', entry = ''] = own.pattern.exec(text) ?? [];
  const facts = of(actor);
  const { keys } = facts;
  switch (own.family) {
    case 'head':
      facts.head = value;
      return true;
    case 'state':
      facts.values.push({ what: 'state', name: '', stored: value, chunks: keys.stateChunks });
      return true;
    case 'kv': {
      const name = keys.kvName(key);
      facts.values.push({ what: 'key', name, stored: value, chunks: keys.kvChunksOf(name) });
      return true;
    }
    case 'reminders':
      facts.reminders.set(entry, value);
      return true;
    case 'allOutcomes': {
      const [, epoch, request, chunk] = OUTCOME_ENTRY.exec(entry) ?? [];
      if (request === undefined) return false;
      facts.epochs.add(Number(epoch));
      if (chunk !== undefined) facts.chunks.set(text, value);
      else facts.values.push({ what: 'outcome', name: request, stored: value, chunks: join(key, Uint8Array.of(0)) });
      return true;
    }
    default:
      facts.chunks.set(text, value);
      return true;
  }
}

async function actorOf(facts: ActorFacts, readVersion: number): Promise<AuditEvent> {
  const { actor, keys } = facts;
  const damaged: string[] = [];
  // The event names only the record: error messages depend on the JavaScript engine.
  const note = (what: string, error: unknown): undefined => {
    if (!(error instanceof KelpieError)) throw error;
    damaged.push(what);
  };
  const whole = <T>(what: string, decode: () => T): T | undefined => {
    try {
      return decode();
    } catch (error) {
      return note(what, error);
    }
  };
  const placement = whole('placement', () => placementRecord.decode(facts.placement, keys.actor));
  const lease = whole('lease', () => leaseRecord.decode(facts.lease, keys.actor));
  const head = whole('head', () => headRecord.decode(facts.head, keys.actor)) ?? EMPTY_HEAD;
  let state: number | null = null;
  const values: StoredValue[] = [];
  const left = new Map(facts.chunks);
  for (const { what, name, stored, chunks } of facts.values) {
    const title = what === 'state' ? what : `${what} ${name}`;
    const count = whole(title, () => chunkCount(stored, title));
    if (count === undefined) continue;
    const own = Array.from({ length: count }, (_, index) => keyText(chunkKey(chunks, index)));
    await unseal(stored, title, async (index) => facts.chunks.get(own[index] ?? '')).catch((error: unknown) => note(title, error));
    for (const chunk of own) left.delete(chunk);
    if (what === 'state') state = storedChecksum(stored, title);
    if (what === 'key') values.push({ key: name, value: storedChecksum(stored, title) });
  }
  const unplanned = new Set(facts.dueKeys);
  for (const [name, stored] of facts.reminders) {
    const reminder = whole(`reminder ${name}`, () => decodeReminder(stored, name, keys.actor));
    if (reminder === undefined) continue;
    const due = keyText(reminderKeys.due(reminder.attemptMicros, keys.actor, name));
    if (!unplanned.delete(due)) damaged.push(`reminder ${name}, which has no due time`);
  }
  for (const due of unplanned) damaged.push(`${due}, which has no reminder`);
  return {
    type: 'audit.actor',
    actor,
    readVersion,
    placement: placement === undefined ? null : { node: placement.node, nodeLife: placement.life, token: placement.generation },
    lease: lease === undefined ? null : { holder: lease.holder, nodeLife: lease.life, token: lease.token },
    heldBy: facts.heldBy,
    stateVersion: head.version,
    state,
    values,
    epoch: head.epoch,
    outcomeEpochs: [...facts.epochs].sort((a, b) => a - b),
    strayChunks: left.size,
    damaged,
  };
}
