/**
 * The store contains what complete commits wrote, and nothing of uncommitted invocations. Lists of keys show this: a list contains every
 * key that complete commits left, changed by the writes of its own invocation, and no other key. So does the state that an activation loads.
 */
import { inRange } from '../../shared/key-range.js';
import { listed } from '../../shared/message-text.js';
import { CONTENT_TYPES, overlaid, StoreContents } from '../../shared/store-contents.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

export const noPartialState: CountingInvariant<EventBody> = {
  id: 'no-partial-state',
  statement: 'A loaded state and a list of keys show all committed writes, and no uncommitted write of another invocation.',
  kind: 'always',
  spec: 'KelpieActorState!NoPartialState',
  eventTypes: [...CONTENT_TYPES, 'kv.list'],
  start() {
    const store = new StoreContents();
    return {
      comparisons: 0,
      observe(event) {
        const body = bodyOf(event);
        const reading = store.observe(event);
        const fits = reading === undefined || store.narrow(reading.actor, (content) => reading.valueOf(content) === reading.seen);
        if (reading?.key === null) this.comparisons++;
        // `transaction-atomicity` reports reads of single keys. Here they only narrow the possible contents.
        if (!fits && reading.key === null) {
          const seen = reading.seen === null ? 'nothing is stored' : `it has checksum ${reading.seen}`;
          return violationAt(event, `${reading.what} is the one that its last commit wrote`, seen, undefined, [
            store.latestCommit(reading.actor, null),
          ]);
        }
        if (body.type !== 'kv.list' || !store.isCurrent(body.actor, body.token)) return undefined;
        const { actor, token, begin, end, keys, limited } = body;
        const buffer = store.buffer(actor, token);
        const inList = (stored: ReadonlyMap<string, unknown>): string[] => [...stored.keys()].filter((key) => inRange(key, begin, end));
        const shown = new Set(keys);
        this.comparisons++;
        const agrees = store.narrow(actor, (content) => {
          const expected = inList(overlaid(content.keys, buffer));
          return limited
            ? keys.every((key) => expected.includes(key))
            : expected.length === shown.size && expected.every((key) => shown.has(key));
        });
        if (agrees) return undefined;
        const [content] = store.contents(actor) ?? [];
        const expected = inList(overlaid(content?.keys ?? new Map(), buffer));
        const missing = limited ? [] : expected.filter((key) => !shown.has(key));
        const extra = keys.filter((key) => !expected.includes(key));
        return violationAt(
          event,
          `the list of ${actor} from '${begin}' shows exactly the keys of all commits and of this invocation (${expected.length})`,
          `missing keys: ${listed(missing)}; unexpected keys: ${listed(extra)}`,
          undefined,
          [store.latestCommit(actor, missing[0] ?? extra[0])],
        );
      },
      finish: () => (store.incomplete ? 'unknown' : undefined),
    };
  },
};
