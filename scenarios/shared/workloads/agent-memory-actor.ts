/**
 * The actor `mind`: uses the memory of agents up to its limits. Its state has a model of what each memory tier must contain. Every
 * operation predicts from the model whether the memory accepts the change, and compares that with what happens. An invocation reads the
 * clock once, so that model and memory agree on which entries have expired.
 */
import { mismatchOf } from '../../../invariants/clients/requests/difference.js';
import type { Actor, ActorContext, ActorType } from '../../../src/kelpie/actor/actor.js';
import { KelpieError, type KelpieErrorCode } from '../../../src/kelpie/values/errors.js';
import { type ActorRef, actorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { CORE_BLOCK_BYTES_MAX, CORE_BYTES_MAX, WORKING_BYTES_MAX } from '../../../src/kelpie/settings/limits.js';
import { AgentMemory } from '../../../src/kelpie/memory-tiers/agent-memory.js';
import type { Micros } from '../../../src/core/ports.js';

/** A change of the memory. With `spoils` the invocation then fails and must be rolled back. */
export type MemoryChange = {
  readonly op: string;
  readonly spoils: boolean;
} /** `keep` and `forget`: an entry of the working memory. `block` and `move`: a block of the core memory. */ & (
  | { readonly kind: 'keep'; readonly key: string; readonly length: number; readonly ttlMicros: Micros | null }
  | { readonly kind: 'forget'; readonly key: string }
  | { readonly kind: 'block'; readonly how: 'set' | 'append' | 'delete'; readonly label: string; readonly length: number }
  | { readonly kind: 'move'; readonly label: string; readonly index: number }
  /** Concurrent changes of all tiers. */
  | { readonly kind: 'together'; readonly times: number }
);
/** Where the memory has differed from the model. */
export type MindAnswer = { readonly mismatches: readonly string[] };
export type MindView = MindAnswer & { readonly marks: readonly string[] };

type Entry = { readonly bytes: number; readonly expiresMicros: Micros | null };
type Block = { readonly label: string; readonly length: number };
type MindState = { entries: Readonly<Record<string, Entry>>; blocks: readonly Block[]; passages: number; counted: number };
type Context = ActorContext<MindState>;
interface Turn {
  readonly ctx: Context;
  readonly memory: AgentMemory;
  readonly now: Micros;
  readonly mismatches: string[];
  readonly compare: (what: string, expected: Json, seen: Json) => void;
}

export const mind = (name: string): ActorRef => actorRef('mind', name);

const COUNTER = 'counter';
const COUNTED_LABEL = 'log';
const PASSAGES_MAX = 1_000;
const REFUSALS: ReadonlySet<KelpieErrorCode> = new Set<KelpieErrorCode>(['too-large', 'not-found', 'invalid-argument']);

/** Performs the change. Returns whether the memory accepted it. */
async function accepted(change: () => Promise<unknown>): Promise<boolean> {
  try {
    await change();
    return true;
  } catch (error) {
    if (error instanceof KelpieError && REFUSALS.has(error.code)) return false;
    throw error;
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);
const isLive = ({ expiresMicros }: Entry, now: Micros): boolean => expiresMicros === null || now < expiresMicros;
/** The size of an entry as the memory counts it. Keys and values are ASCII, so a character is a byte. */
const bytesOf = (key: string, value: Json): number => key.length + JSON.stringify(value).length;

async function setEntry({ ctx, memory, compare, now }: Turn, key: string, length: number, ttlMicros: Micros | null): Promise<void> {
  const value = 'x'.repeat(length);
  const entry: Entry = { bytes: bytesOf(key, value), expiresMicros: ttlMicros === null ? null : now + ttlMicros };
  const others = Object.entries(ctx.state.entries).filter(([name, one]) => name !== key && isLive(one, now));
  const fits = sum(others.map(([, { bytes }]) => bytes)) + entry.bytes <= WORKING_BYTES_MAX;
  compare(
    `whether working memory accepts ${entry.bytes} bytes`,
    fits,
    await accepted(() => memory.working.set(key, value, ttlMicros === null ? {} : { ttlMicros })),
  );
  if (fits) ctx.state.entries = { ...ctx.state.entries, [key]: entry };
}

async function deleteEntry({ ctx, memory, compare, now }: Turn, key: string): Promise<void> {
  const { [key]: entry, ...rest } = ctx.state.entries;
  compare('whether working memory has the entry', entry !== undefined && isLive(entry, now), await memory.working.delete(key));
  ctx.state.entries = rest;
}

async function changeBlock({ ctx, memory, compare }: Turn, how: 'set' | 'append' | 'delete', label: string, length: number): Promise<void> {
  const { blocks } = ctx.state;
  const before = blocks.find((one) => one.label === label);
  if (how === 'delete') {
    compare('whether core memory has the block', before !== undefined, await memory.core.delete(label));
    ctx.state.blocks = blocks.filter((one) => one !== before);
    return;
  }
  const after: Block = { label, length: how === 'append' ? (before?.length ?? 0) + length : length };
  const changed = before === undefined ? [...blocks, after] : blocks.map((one) => (one === before ? after : one));
  const fits = after.length <= CORE_BLOCK_BYTES_MAX && sum(changed.map((one) => one.length)) <= CORE_BYTES_MAX;
  compare(
    `whether core memory accepts a block of ${after.length} bytes`,
    fits,
    await accepted(() => memory.core[how](label, 'x'.repeat(length))),
  );
  if (fits) ctx.state.blocks = changed;
}

async function moveBlock({ ctx, memory, compare }: Turn, label: string, index: number): Promise<void> {
  const { blocks } = ctx.state;
  const one = blocks.find((candidate) => candidate.label === label);
  const moves = one !== undefined && index < blocks.length;
  compare('whether core memory moves the block', moves, await accepted(() => memory.core.move(label, index)));
  if (!moves) return;
  const others = blocks.filter((candidate) => candidate !== one);
  ctx.state.blocks = [...others.slice(0, index), one, ...others.slice(index)];
}

async function changeAllTiers(turn: Turn, op: string, times: number): Promise<void> {
  const { ctx, memory, compare, now } = turn;
  const each = Array.from({ length: times }, (_, i) => i);
  const { [COUNTER]: _, ...others } = ctx.state.entries;
  const counted = ctx.state.counted + times;
  const entry: Entry = { bytes: bytesOf(COUNTER, counted), expiresMicros: null };
  const live = Object.values(others).filter((one) => isLive(one, now));
  const hasRoom = sum(live.map(({ bytes }) => bytes)) + entry.bytes <= WORKING_BYTES_MAX;
  const counts = hasRoom ? each.map(() => memory.working.increment(COUNTER, 1)) : [];
  const passages = each.map((i) => memory.archival.append(i === 0 ? `did ${op}` : `and ${op}`));
  const label = COUNTED_LABEL;
  const before = ctx.state.blocks.find((one) => one.label === label);
  const total = sum(ctx.state.blocks.map(({ length }) => length)) + times;
  const appends = total <= CORE_BYTES_MAX && (before?.length ?? 0) + times <= CORE_BLOCK_BYTES_MAX;
  await Promise.all([...counts, ...passages, ...(appends ? each.map(() => memory.core.append(label, 'x')) : [])]);
  if (hasRoom) {
    ctx.state.counted = counted;
    ctx.state.entries = { ...others, [COUNTER]: entry };
    compare('the counter in working memory', counted, (await memory.working.get(COUNTER)) ?? null);
  }
  if (appends) {
    const after: Block = { label, length: (before?.length ?? 0) + times };
    const { blocks } = ctx.state;
    ctx.state.blocks = before === undefined ? [...blocks, after] : blocks.map((one) => (one === before ? after : one));
  }
  ctx.state.passages += times;
}

async function applyChange(turn: Turn, change: MemoryChange): Promise<void> {
  switch (change.kind) {
    case 'keep':
      return setEntry(turn, change.key, change.length, change.ttlMicros);
    case 'forget':
      return deleteEntry(turn, change.key);
    case 'block':
      return changeBlock(turn, change.how, change.label, change.length);
    case 'move':
      return moveBlock(turn, change.label, change.index);
    case 'together':
      return changeAllTiers(turn, change.op, change.times);
  }
}

/** Compares the content of all tiers with the model. */
async function view({ ctx, memory, compare, now, mismatches }: Turn): Promise<MindView> {
  const { entries, blocks, passages } = ctx.state;
  const live = Object.keys(entries).filter((key) => isLive(entries[key] as Entry, now)); // a key of entries
  compare('the keys of working memory', live.sort(), await memory.working.keys());
  compare(
    'the blocks of core memory',
    blocks,
    (await memory.core.blocks()).map(({ label, text }) => ({ label, length: text.length })),
  );
  const found = await memory.archival.search('', { limit: PASSAGES_MAX });
  compare('the number of passages', passages, found.length);
  const marks = found.filter(({ text }) => text.startsWith('did ')).map(({ text }) => text.slice('did '.length));
  return { mismatches, marks };
}

/** @param pageSize how many entries the next page of a scan takes. */
export const mindType = (pageSize: (max: number) => number): ActorType => {
  const actor: Actor<MindState> = {
    initialState: () => ({ entries: {}, blocks: [], passages: 0, counted: 0 }),
    async invoke(ctx, operation, payload) {
      const now = ctx.wallMicros();
      const mismatches: string[] = [];
      const compare: Turn['compare'] = (what, expected, seen) => {
        const mismatch = mismatchOf('the model', expected, seen);
        if (mismatch !== undefined) mismatches.push(`for ${what}, ${mismatch.expected}, but in the memory ${mismatch.seen}`);
      };
      const turn: Turn = { ctx, memory: new AgentMemory(ctx.kv, () => now, pageSize), now, mismatches, compare };
      if (operation === 'view') return view(turn);
      if (operation !== 'think') throw new KelpieError('invalid-argument', `a mind has no operation ${operation}`);
      // Only the clients of `memory-tiers` send payloads.
      const change = payload as unknown as MemoryChange;
      await applyChange(turn, change);
      if (change.spoils) throw new KelpieError('invalid-argument', `${ctx.actor.key} does not like ${change.op}`);
      return { mismatches };
    },
  };
  return { namespace: 'mind', create: () => actor } satisfies ActorType<MindState>;
};
