/** What an operator can do about operations that keep failing after an effect. */
import type { Micros } from '../../core/ports.js';
import type { NodeAccess } from '../node-service.js';
import { nextKey } from '../storage/keys.js';
import { inTransaction, readRange } from '../storage/store.js';
import { KelpieError } from '../values/errors.js';
import { parseActorKey, requestId } from '../values/ids.js';
import { dropUnowned } from './failing-operations.js';
import { actorIn, decodeUnfinished, type StalledOperation, type StalledRecord, stallIn, unfinishedKeys } from './unfinished-records.js';

/** Names a stalled operation. An item of `list` is one. */
export type StalledName = Pick<StalledOperation, 'actor' | 'request'>;

/** The stalled operations of the whole cluster. */
export interface StalledOperations {
  /** Up to 100, sorted by actor and request. For the next ones, pass the last as `after`. */
  list(after?: StalledName): Promise<readonly StalledOperation[]>;
  /**
   * Runs it again now, from its journal, even if its state has changed or it has taken nodes down. It stays listed until it gets further.
   * Errors: `not-found`, and those of a call.
   */
  retry(operation: StalledName): Promise<void>;
  /** Ends it, even if it is not listed yet, and frees its actor. Its effects stay. Errors: `not-found`, and those of a call. */
  drop(operation: StalledName): Promise<void>;
}

const PAGE = 100;
const COUNT_WAIT_MICROS: Micros = 1_000_000;

export function stalledOperations({ runtime, dispatcher }: Pick<NodeAccess, 'runtime' | 'dispatcher'>): StalledOperations {
  const order = async (kind: 'retry' | 'drop', { actor, request }: StalledName): Promise<void> => {
    const answer = await dispatcher.order(parseActorKey(actor), kind, requestId(request));
    if (!answer.ok) throw KelpieError.fromData(answer.error);
  };
  return {
    async list(after) {
      const { begin, end } = unfinishedKeys.allStalled;
      const from = after === undefined ? begin : nextKey(unfinishedKeys.stalled(parseActorKey(after.actor).key, requestId(after.request)));
      const { value: items } = await inTransaction(runtime, 'list of stalled operations', (read) =>
        readRange(read.snapshot, from, end, PAGE),
      );
      return items.map((item) => {
        const record = decodeUnfinished<StalledRecord>(item);
        return { actor: actorIn(item.key).key, request: record.request, operation: record.operation, ...stallIn(record) };
      });
    },
    retry: (operation) => order('retry', operation),
    async drop(operation) {
      if (!(await dropUnowned(runtime, parseActorKey(operation.actor), requestId(operation.request)))) await order('drop', operation);
    },
  };
}

/** The length of the first page. It is NaN if the database does not respond promptly, so that the other metrics do not wait. */
export function countStalled(access: Pick<NodeAccess, 'runtime' | 'dispatcher'>): Promise<number> {
  return new Promise((resolve) => {
    const timer = access.runtime.platform.clock.after(COUNT_WAIT_MICROS, () => resolve(Number.NaN));
    void stalledOperations(access)
      .list()
      .then(
        ({ length }) => resolve(length),
        () => resolve(Number.NaN),
      )
      .finally(() => timer.cancel());
  });
}
