/** The operations of clients, each with its invocation and its response. */
import type { TraceValue } from '../../src/core/ports.js';
import { bodyOf, type OperationEvent } from '../../src/kelpie/events/kelpie-events.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { type Checker, type Count, type CountingChecker } from '../../src/core/invariant.js';

export const HISTORY_TYPES = ['op.invoke', 'op.ok', 'op.fail', 'op.info'] as const;

type Invocation = Extract<OperationEvent, { readonly type: 'op.invoke' }>;
type Response = Exclude<OperationEvent, Invocation>;

/** Positions are indices of trace events, so no two are equal. */
export interface ClientOperation {
  readonly invocation: Invocation;
  readonly call: number;
  /** Undefined while the operation is pending. */
  readonly response: Response | undefined;
  readonly responseEvent: TraceEvent | undefined;
}

export class ClientHistory {
  readonly #operations = new Map<string, ClientOperation>();

  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    switch (body.type) {
      case 'op.invoke':
        this.#operations.set(body.op, { invocation: body, call: event.index, response: undefined, responseEvent: undefined });
        return;
      case 'op.ok':
      case 'op.fail':
      case 'op.info': {
        const operation = this.#operations.get(body.op);
        if (operation !== undefined) this.#operations.set(body.op, { ...operation, response: body, responseEvent: event });
        return;
      }
      default:
        return;
    }
  }

  /** In the order of their invocations. */
  all(): readonly ClientOperation[] {
    return [...this.#operations.values()];
  }

  has(op: string): boolean {
    return this.#operations.has(op);
  }
}

/** A checker that judges the whole history at the end of the run. */
export function historyChecker(
  judge: (history: ClientHistory, count: Count) => ReturnType<NonNullable<Checker['finish']>>,
): CountingChecker {
  const history = new ClientHistory();
  return {
    comparisons: 0,
    observe(event) {
      history.observe(event);
      return undefined;
    },
    finish() {
      return judge(history, this);
    },
  };
}

/** The position by which the operation has taken effect. Undefined if it may still do so later, or never. */
export const endOf = ({ response, responseEvent }: ClientOperation): number | undefined =>
  response?.type === 'op.ok' || response?.type === 'op.fail' ? responseEvent?.index : undefined;

/** False only if the operation certainly took no effect. */
export const mayHaveEffect = ({ response }: ClientOperation): boolean => response?.type !== 'op.fail';

export const resultOf = ({ response }: ClientOperation): TraceValue | undefined =>
  response?.type === 'op.ok' ? response.result : undefined;

/** One field of the invocation's arguments. */
export function argumentOf({ invocation: { args } }: ClientOperation, name: string): TraceValue | undefined {
  return typeof args === 'object' && args !== null && !Array.isArray(args)
    ? (args as { readonly [field: string]: TraceValue })[name]
    : undefined;
}
