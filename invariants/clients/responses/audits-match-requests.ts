/**
 * An audit returns a receipt for every change of a ledger, and the transfers that are under way. Both repeat what clients asked for, in the order
 * of the names of the operations.
 */
import type { TraceValue } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Transfer } from '../../shared/transfer.js';
import { type Checker, type Invariant, type ViolationDetails, violationAt } from '../../../src/core/invariant.js';

type Receipts = readonly { readonly account: string; readonly amount: number }[];
type Move = { readonly ledger: string; readonly op: string; readonly from: string; readonly to: string; readonly amount: number };
type Audit = {
  readonly ledger: string;
  readonly inFlight: Readonly<Record<string, number>>;
  readonly receipts: Receipts;
  readonly marks: readonly string[];
  readonly transfers: readonly Transfer[];
};

const isObject = (value: TraceValue): value is { readonly [field: string]: TraceValue } => typeof value === 'object' && value !== null;
const isMove = (kind: string, args: TraceValue): args is Move => kind === 'move' && isObject(args) && 'ledger' in args && 'from' in args;
const isTransfer = (kind: string, args: TraceValue): args is Transfer => kind === 'transfer' && isObject(args) && 'toLedger' in args;
const isAudit = (result: TraceValue): boolean =>
  isObject(result) && ['ledger', 'inFlight', 'receipts', 'marks', 'transfers'].every((name) => name in result);

const textOf = ({ op, ledger, account, toLedger, toAccount, amount }: Transfer): string =>
  `${op}: ${amount} from ${account} of ${ledger} to ${toAccount} of ${toLedger}`;

class AuditsMatchRequests implements Checker {
  comparisons = 0;
  /** What each operation changes in a ledger, by ledger and operation. */
  readonly #receipts = new Map<string, Receipts>();
  readonly #transfers = new Map<string, { readonly transfer: Transfer; readonly event: number }>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    if (body.type === 'op.invoke') {
      const { kind, args } = body;
      if (isMove(kind, args)) {
        const { ledger, op, from, to, amount } = args;
        this.#receipts.set(`${ledger} ${op}`, [
          { account: from, amount: -amount },
          { account: to, amount },
        ]);
      } else if (isTransfer(kind, args)) {
        const { ledger, op, account, toLedger, toAccount, amount } = args;
        this.#receipts.set(`${ledger} ${op}`, [{ account, amount: -amount }]);
        this.#receipts.set(`${toLedger} ${op}`, [{ account: toAccount, amount }]);
        this.#transfers.set(op, { transfer: args, event: event.index });
      }
      return undefined;
    }
    return body.type === 'op.ok' && isAudit(body.result) ? this.#judge(event, body.result as unknown as Audit) : undefined;
  }

  #judge(event: TraceEvent, { ledger, marks, receipts, inFlight, transfers }: Audit): ViolationDetails | undefined {
    this.comparisons++;
    const asked = [...marks].sort().flatMap((op) => this.#receipts.get(`${ledger} ${op}`) ?? []);
    const wrong = receipts.findIndex(({ account, amount }, i) => account !== asked[i]?.account || amount !== asked[i].amount);
    if (wrong !== -1 || receipts.length !== asked.length) {
      const at = wrong === -1 ? receipts.length : wrong;
      return violationAt(event, `receipt ${at + 1} of ${ledger} is ${JSON.stringify(asked[at])}`, `it is ${JSON.stringify(receipts[at])}`);
    }
    const open = Object.keys(inFlight)
      .sort()
      .flatMap((op) => this.#transfers.get(op) ?? []);
    const expected = open.map(({ transfer }) => textOf(transfer)).join('; ');
    const seen = transfers.map(textOf).join('; ');
    if (expected === seen) return undefined;
    return violationAt(
      event,
      `the pending transfers from ${ledger} are: ${expected || 'none'}`,
      `they are: ${seen || 'none'}`,
      undefined,
      open.map(({ event: index }) => index),
    );
  }
}

export const auditsMatchRequests: Invariant<EventBody> = {
  id: 'audits-match-requests',
  statement: 'The receipts of a ledger and its pending transfers are what clients requested, with every account and amount.',
  kind: 'always',
  eventTypes: ['op.invoke', 'op.ok'],
  start: () => new AuditsMatchRequests(),
};
