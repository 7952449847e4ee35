/**
 * The actors of a bank. A ledger keeps accounts in its keys and their total in its state. A courier transfers money between two ledgers.
 * Every change leaves a receipt with the name of its operation, so that an audit can explain each balance. State and keys both hold a
 * sequence number that grows with every change, so that a commit of only one of them shows.
 */
import type { Transfer } from '../../../invariants/shared/transfer.js';
import type { Audit } from '../../../invariants/clients/responses/conservation.js';
import type { Sequences } from '../../../invariants/specs/actor-state/state-consistency.js';
import type { Actor, ActorContext, ActorType } from '../../../src/kelpie/actor/actor.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { type ActorRef, actorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';

/** Money from one account to another of the same ledger. */
export type Move = { readonly op: string; readonly from: string; readonly to: string; readonly amount: number };
export type Opening = { readonly op: string; readonly accounts: Readonly<Record<string, number>> };
export type LedgerAudit = Audit & Sequences & { readonly marks: readonly string[]; readonly transfers: readonly Transfer[] };

type LedgerState = { sequence: number; total: number };
type Line = { readonly account: string; readonly amount: number };
/** Stored under the name of an operation. `at` is the node's wall clock, for people who read the database. */
type Receipt = { readonly at: number; readonly lines: readonly Line[] };
type Context = ActorContext<LedgerState>;

export const ledger = (name: string): ActorRef => actorRef('ledger', name);
/** Each transfer has a courier of its own. */
export const courier = (transfer: Transfer): ActorRef => actorRef('courier', transfer.op);

const key = {
  account: (name: string): string => `account/${name}`,
  receipt: (op: string): string => `receipt/${op}`,
  flight: (op: string): string => `flight/${op}`,
  opened: 'opened',
  sequence: 'sequence',
} as const;

/** All entries whose keys begin with `prefix`, which ends with a slash. Their keys are returned without it. */
async function below(ctx: Context, prefix: string): Promise<[string, Json][]> {
  const entries = await ctx.kv.range(prefix, `${prefix.slice(0, -1)}0`);
  return entries.map((entry) => [entry.key.slice(prefix.length), entry.value]);
}

/** Adds to an account. It checks for an overdraft after the write on purpose: Kelpie must roll the write back when this throws. */
async function add(ctx: Context, account: string, amount: number): Promise<void> {
  const balance = await ctx.kv.get(key.account(account));
  if (typeof balance !== 'number') throw new KelpieError('not-found', `${ctx.actor.key} has no account ${account}`);
  await ctx.kv.set(key.account(account), balance + amount);
  if (balance + amount < 0) throw new KelpieError('invalid-argument', `account ${account} holds ${balance}, ${-amount} are asked for`);
}

async function storeReceipt(ctx: Context, op: string, lines: readonly Line[]): Promise<void> {
  const receipt: Receipt = { at: ctx.wallMicros(), lines };
  if (lines.length > 0) await ctx.kv.set(key.receipt(op), receipt);
  ctx.state.sequence += 1;
  await ctx.kv.set(key.sequence, ctx.state.sequence);
}

const operations: Readonly<Record<string, (ctx: Context, payload: never) => Promise<Json>>> = {
  async open(ctx, { op, accounts }: Opening) {
    if (await ctx.kv.has(key.opened)) return { already: true };
    for (const [account, amount] of Object.entries(accounts)) await ctx.kv.set(key.account(account), amount);
    await ctx.kv.set(key.opened, accounts);
    ctx.state.total = Object.values(accounts).reduce((sum, amount) => sum + amount, 0);
    await storeReceipt(ctx, op, []);
    return { already: false };
  },

  // Not idempotent on purpose: Kelpie guarantees that a repeated request is executed once.
  async move(ctx, { op, from, to, amount }: Move) {
    await add(ctx, from, -amount);
    await add(ctx, to, amount);
    await storeReceipt(ctx, op, [
      { account: from, amount: -amount },
      { account: to, amount },
    ]);
    return null;
  },

  async balance(ctx, { account }: { readonly account: string }) {
    return (await ctx.kv.get(key.account(account))) ?? null;
  },

  /**
   * Step 1 of a transfer: withdraws the money and records it as in flight. Idempotent, because a courier that starts over sends new
   * requests.
   */
  async send(ctx, transfer: Transfer) {
    if (await ctx.kv.has(key.receipt(transfer.op))) return { already: true };
    await add(ctx, transfer.account, -transfer.amount);
    await ctx.kv.set(key.flight(transfer.op), transfer);
    await storeReceipt(ctx, transfer.op, [{ account: transfer.account, amount: -transfer.amount }]);
    return { already: false };
  },

  /** Step 2: deposits the money at the other ledger. */
  async receive(ctx, transfer: Transfer) {
    if (await ctx.kv.has(key.receipt(transfer.op))) return { already: true };
    await add(ctx, transfer.toAccount, transfer.amount);
    ctx.state.total += transfer.amount;
    await storeReceipt(ctx, transfer.op, [{ account: transfer.toAccount, amount: transfer.amount }]);
    return { already: false };
  },

  /** Step 3: the money has arrived and is no longer in flight. */
  async settle(ctx, { op, amount }: Transfer) {
    if (!(await ctx.kv.has(key.flight(op)))) return { already: true };
    await ctx.kv.delete(key.flight(op));
    ctx.state.total -= amount;
    await storeReceipt(ctx, op, []);
    return { already: false };
  },

  async audit(ctx) {
    const receipts = await below(ctx, 'receipt/');
    const flights = (await below(ctx, 'flight/')).map(([, transfer]) => transfer as Transfer);
    const audit: LedgerAudit = {
      ledger: ctx.actor.id,
      total: ctx.state.total,
      opened: ((await ctx.kv.get(key.opened)) ?? {}) as Record<string, number>,
      balances: Object.fromEntries(await below(ctx, 'account/')) as Record<string, number>,
      inFlight: Object.fromEntries(flights.map(({ op, amount }) => [op, amount])),
      receipts: receipts.flatMap(([, receipt]) => (receipt as Receipt).lines),
      stateSequence: ctx.state.sequence,
      keysSequence: ((await ctx.kv.get(key.sequence)) ?? 0) as number,
      marks: receipts.map(([op]) => op),
      transfers: flights,
    };
    return audit;
  },
};

const ledgerActor: Actor<LedgerState> = {
  initialState: () => ({ sequence: 0, total: 0 }),
  invoke(ctx, operation, payload) {
    const perform = operations[operation];
    if (perform === undefined) throw new KelpieError('invalid-argument', `a ledger has no operation ${operation}`);
    // Only `BankClient` and couriers send payloads.
    return perform(ctx, payload as never);
  },
};

/** Performs the three steps of one transfer. Each step is idempotent, so a courier may start over. */
const courierActor: Actor<{ carried: boolean }> = {
  initialState: () => ({ carried: false }),
  async invoke(ctx, operation, payload) {
    if (operation !== 'carry') throw new KelpieError('invalid-argument', `a courier has no operation ${operation}`);
    const transfer = payload as Transfer;
    await ctx.call(ledger(transfer.ledger), 'send', transfer);
    await ctx.call(ledger(transfer.toLedger), 'receive', transfer);
    await ctx.call(ledger(transfer.ledger), 'settle', transfer);
    ctx.state.carried = true;
    return null;
  },
};

/** A courier is used for one transfer, so nodes need not keep it in memory. */
const COURIER_IDLE_MICROS = 2_000_000;

export const bankActors: readonly ActorType[] = [
  { namespace: 'ledger', create: () => ledgerActor } satisfies ActorType<LedgerState>,
  { namespace: 'courier', idleMicros: COURIER_IDLE_MICROS, create: () => courierActor } satisfies ActorType<{ carried: boolean }>,
];
