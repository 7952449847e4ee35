/** Troubles of the stored data. */
import type { Cause } from '../../../invariants/shared/causes.js';
import type { Bytes, Micros } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { keyText } from '../../shared/audit/key-patterns.js';
import type { TroublePart } from '../parts.js';
import type { Damage } from '../troubled-store.js';

const LASTS_MICROS: readonly Micros[] = [SECOND, 4 * SECOND, 12 * SECOND];
const FULL: readonly Cause[] = ['fault', 'slowing-fault', 'full-store'];
const DAMAGED: readonly Cause[] = ['fault', 'slowing-fault', 'database', 'damaged-record'];

/** The store is full until an operator frees it, and some of its reserve is taken. */
export const fullStore: TroublePart<{ readonly usedPercent: number; readonly lastsMicros: Micros }> = {
  name: 'full store',
  share: 2,
  draw: (random) => ({ usedPercent: random.pick([10, 10, 30, 60, 90]), lastsMicros: random.pick(LASTS_MICROS) }),
  async perform({ cluster: { store }, clock, begin }, { usedPercent, lastsMicros }) {
    const filling = { usedShare: Math.min(usedPercent, 99) / 100 };
    begin(`fills the store and ${usedPercent} % of its reserve`, usedPercent < 50 ? FULL : [...FULL, 'full-reserve']);
    store.fillings.add(filling);
    await clock.sleep(lastsMicros);
    store.fillings.delete(filling);
  },
};

/** More than the periodic work of the nodes reads, so that most seeds hit the records of actors. */
const RECORDS_MAX = 40;

type Damaging = { readonly nth: number; readonly how: 'flip' | 'cut'; readonly at: number; readonly lastsMicros: Micros };

const damaged = (stored: Bytes, { how, at }: Damaging): Bytes =>
  how === 'cut' ? stored.slice(0, at % stored.length) : stored.map((byte, index) => (index === at % stored.length ? byte ^ 2 : byte));

/** The `nth` record that the nodes read is damaged, until one writes it again or an operator restores it. */
export const damagedRecords: TroublePart<Damaging> = {
  name: 'damaged records',
  share: 2,
  draw: (random) => ({
    nth: random.between(1, RECORDS_MAX),
    how: random.pick(['flip', 'flip', 'cut'] as const),
    at: random.int(random.pick([8, 200])),
    lastsMicros: random.pick(LASTS_MICROS),
  }),
  async perform({ cluster: { store }, clock, begin }, act) {
    const read = new Set<string>();
    let victim: { readonly key: string; readonly value: string } | undefined;
    const damage: Damage = (bytes, stored) => {
      const key = keyText(bytes);
      if (victim === undefined && stored.length > 0 && read.add(key).size >= act.nth) {
        victim = { key, value: stored.join() };
        begin(`finds the record ${key} damaged`, DAMAGED);
      }
      return victim !== undefined && key === victim.key && stored.join() === victim.value ? damaged(stored, act) : stored;
    };
    store.damages.add(damage);
    await clock.sleep(act.lastsMicros);
    store.damages.delete(damage);
  },
};
