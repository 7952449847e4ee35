/** Sequential specifications of common objects, for recorded histories of any system. States are plain JSON values. */
import type { SequentialModel } from './sequential-model.js';
import { valueCanShowIn, valueFingerprintFor, valueLeadsOn } from './value-pruning.js';
import { type Json, sameValue, valueText } from './value-text.js';

/** Sorts the keys, so that maps with equal contents have equal fingerprints. */
const fingerprintOf = (map: ReadonlyMap<string, unknown>): string =>
  JSON.stringify([...map].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)));

export type RegisterInput =
  | { readonly kind: 'read'; readonly key?: string }
  | { readonly kind: 'write'; readonly key?: string; readonly value: Json }
  | { readonly kind: 'cas'; readonly key?: string; readonly from: Json; readonly to: Json };
/** A read returns the value, a write null, a compare-and-set whether it wrote. */
export type RegisterOutput = Json;

/** Registers by key, initially null, with read, write and compare-and-set. Each key is a part. */
export const registerModel: SequentialModel<Json, RegisterInput, RegisterOutput> = {
  name: 'register',
  isRead: ({ kind }) => kind === 'read',
  initial: () => null,
  apply(state, input) {
    switch (input.kind) {
      case 'read':
        return { state, output: state };
      case 'write':
        return { state: input.value, output: null };
      case 'cas':
        return sameValue(state, input.from) ? { state: input.to, output: true } : { state, output: false };
    }
  },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: valueText,
  leadsOn: valueLeadsOn,
  canShowIn: valueCanShowIn,
  part: (input) => input.key ?? '',
};

export type KvInput =
  | { readonly kind: 'get'; readonly key: string }
  | { readonly kind: 'put'; readonly key: string; readonly value: Json }
  | { readonly kind: 'append'; readonly key: string; readonly value: string }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'cas'; readonly key: string; readonly from: Json; readonly to: Json };

/**
 * A key-value store. Get returns the value or null, delete whether there was one, append concatenates strings, compare-and-set returns
 * whether it wrote. Each key is a part.
 */
export const kvModel: SequentialModel<Json, KvInput, Json> = {
  name: 'kv',
  isRead: ({ kind }) => kind === 'get',
  initial: () => null,
  apply(state, input) {
    switch (input.kind) {
      case 'get':
        return { state, output: state };
      case 'put':
        return { state: input.value, output: null };
      case 'append':
        return { state: `${typeof state === 'string' ? state : ''}${input.value}`, output: null };
      case 'delete':
        return { state: null, output: state !== null };
      case 'cas':
        return sameValue(state, input.from) ? { state: input.to, output: true } : { state, output: false };
    }
  },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: valueText,
  fingerprintFor: valueFingerprintFor,
  leadsOn: valueLeadsOn,
  canShowIn: valueCanShowIn,
  part: (input) => input.key,
};

export type ListInput =
  { readonly kind: 'append'; readonly key: string; readonly value: Json } | { readonly kind: 'read'; readonly key: string };

/** Append-only lists by key. Append returns null, read the whole list. */
export const listAppendModel: SequentialModel<readonly Json[], ListInput, Json> = {
  name: 'list-append',
  isRead: ({ kind }) => kind === 'read',
  initial: () => [],
  apply: (state, input) => (input.kind === 'append' ? { state: [...state, input.value], output: null } : { state, output: state }),
  agrees: sameValue,
  inputText: valueText,
  fingerprint: valueText,
  leadsOn(history) {
    const reads = history.flatMap(({ input, output }, operation) =>
      input.kind === 'read' && Array.isArray(output) ? [{ operation, items: output as readonly Json[] }] : [],
    );
    const longest = reads.reduce<readonly Json[]>((best, { items }) => (items.length > best.length ? items : best), []);
    // Every read must be a beginning of the longest one. Behind the first difference between them, no state satisfies both.
    let agreed = longest.length;
    const byLength = new Map<number, number[]>();
    for (const { operation, items } of reads) {
      for (let i = 0; i < Math.min(items.length, agreed); i++) if (!sameValue(items[i] ?? null, longest[i] ?? null)) agreed = i;
      const same = byLength.get(items.length);
      if (same === undefined) byLength.set(items.length, [operation]);
      else same.push(operation);
    }
    return (state, isPlaced) => {
      const { length } = state;
      // Earlier items were compared earlier, and shorter reads too.
      if (length <= longest.length && (length > agreed || !sameValue(state.at(-1) ?? null, longest[length - 1] ?? null))) return false;
      return (byLength.get(length - 1) ?? []).every(isPlaced);
    };
  },
  part: (input) => input.key,
};

/** The accounts with money, sorted. An empty account reads like one that was never used. */
export const balancesOf = (accounts: Iterable<readonly [string, number]>): Json =>
  [...accounts].filter(([, amount]) => amount !== 0).sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));

export type LedgerInput =
  | { readonly kind: 'transfer'; readonly from: string; readonly to: string; readonly amount: number }
  | { readonly kind: 'deposit'; readonly to: string; readonly amount: number }
  | { readonly kind: 'balance'; readonly of: string }
  | { readonly kind: 'total' }
  | { readonly kind: 'balances' };

/**
 * Accounts that are never overdrawn. A transfer returns whether there was enough money, the reads return amounts. All accounts are one
 * part, because transfers connect them.
 */
export const ledgerModel: SequentialModel<ReadonlyMap<string, number>, LedgerInput, Json> = {
  name: 'ledger',
  isRead: ({ kind }) => kind === 'balance' || kind === 'total' || kind === 'balances',
  initial: () => new Map(),
  apply(state, input) {
    switch (input.kind) {
      case 'transfer': {
        const available = state.get(input.from) ?? 0;
        if (available < input.amount) return { state, output: false };
        const next = new Map(state).set(input.from, available - input.amount);
        next.set(input.to, (next.get(input.to) ?? 0) + input.amount);
        return { state: next, output: true };
      }
      case 'deposit':
        return { state: new Map(state).set(input.to, (state.get(input.to) ?? 0) + input.amount), output: null };
      case 'balance':
        return { state, output: state.get(input.of) ?? 0 };
      case 'total':
        return { state, output: [...state.values()].reduce((sum, amount) => sum + amount, 0) };
      case 'balances':
        return { state, output: balancesOf(state) };
    }
  },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: fingerprintOf,
  part: () => '',
};

export type AgentInput =
  | { readonly kind: 'create'; readonly agent: string; readonly body: Json }
  | { readonly kind: 'get'; readonly agent: string }
  | { readonly kind: 'update'; readonly agent: string; readonly body: Json }
  | { readonly kind: 'delete'; readonly agent: string };

/** Agents by name. Create returns whether the name was free, get the body or null, update and delete whether the agent existed. */
export const agentModel: SequentialModel<Json, AgentInput, Json> = {
  name: 'agent',
  isRead: ({ kind }) => kind === 'get',
  initial: () => null,
  apply(state, input) {
    switch (input.kind) {
      case 'create':
        return state === null ? { state: { body: input.body }, output: true } : { state, output: false };
      case 'get':
        return { state, output: state === null ? null : ((state as { readonly body: Json }).body ?? null) };
      case 'update':
        return state === null ? { state, output: false } : { state: { body: input.body }, output: true };
      case 'delete':
        return { state: null, output: state !== null };
    }
  },
  agrees: sameValue,
  inputText: valueText,
  fingerprint: valueText,
  part: (input) => input.agent,
};
