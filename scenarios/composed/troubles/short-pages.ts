/** FoundationDB may end a page of a range anywhere, such as at the end of a shard. So every range that nodes read may have several pages. */
import type { Micros } from '../../../src/core/ports.js';
import type { TroublePart } from '../parts.js';
import type { PageCut } from '../troubled-store.js';

export const shortPages: TroublePart<{ readonly lastsMicros: Micros }> = {
  name: 'short pages',
  share: 2,
  draw: (_random, _nodes, chaosMicros) => ({ lastsMicros: chaosMicros }),
  async perform({ cluster: { store }, clock, random, begin }, { lastsMicros }) {
    const cut: PageCut = (items) => random.between(1, items);
    // Each further page takes a round trip.
    begin('finds that the store responds with short pages', ['fault', 'slowing-fault']);
    store.pageCuts.add(cut);
    await clock.sleep(lastsMicros);
    store.pageCuts.delete(cut);
  },
};
