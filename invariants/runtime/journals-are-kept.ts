/** Without its journal, an operation would repeat its effects. That shows only if its node also fails in time, so this reads the store. */
import { type JournalChange, journalChangesOf, journalWitness } from '../../specs/journal-witness.js';
import { type CountingInvariant, violationAt } from '../../src/core/invariant.js';
import type { EventBody } from '../../src/kelpie/events/kelpie-events.js';

export const journalsAreKept: CountingInvariant<EventBody> = {
  id: 'journals-are-kept',
  statement: 'No commit deletes the journal of an operation that the database still lists as unfinished or stalled.',
  kind: 'always',
  eventTypes: ['database'],
  witness: journalWitness,
  start() {
    /** The event that has stored each record. */
    const storedBy = new Map<string, number>();
    const find = (record: JournalChange['record'], operation: string): number | undefined => storedBy.get(`${record} ${operation}`);
    return {
      comparisons: 0,
      observe(event) {
        const changes = journalChangesOf(event);
        for (const { record, operation, exists } of changes) {
          if (exists) storedBy.set(`${record} ${operation}`, event.index);
          else storedBy.delete(`${record} ${operation}`);
        }
        for (const { record, operation } of changes) {
          if (record !== 'journal' || find('journal', operation) !== undefined) continue;
          this.comparisons++;
          const listed = find('unfinished', operation) ?? find('stalled', operation);
          if (listed === undefined) continue;
          return violationAt(event, `the journal of ${operation} stays until its end`, 'a commit deletes it earlier', undefined, [listed]);
        }
        return undefined;
      },
    };
  },
};
