/**
 * Lets stored results age in skipped time. The clock of the cluster gains that time on every node. The timers of the nodes stand still, so the
 * one who skips makes the pass over expired results that they would have made.
 */
import { Attached } from '../../../src/core/attached.js';
import type { Calendar } from '../../../src/core/calendar.js';
import type { Clock, Micros, Platform } from '../../../src/core/ports.js';
import { Emitter } from '../../../src/kelpie/emitter.js';
import type { KelpieConfig } from '../../../src/kelpie/settings/config.js';
import { ClusterClock } from '../../../src/kelpie/storage/cluster-clock.js';
import { expireOutcomes, isPassDue } from '../../../src/kelpie/storage/outcome-expiry.js';
import { inTransaction } from '../../../src/kelpie/storage/store.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { Capacities } from '../../../src/kelpie/settings/capacities.js';

const ages = new Attached<Calendar, { readonly micros: Micros }>();

const ageOf = (calendar: Calendar): Micros => ages.get(calendar)?.micros ?? 0;

export class AgeingClusterClock extends ClusterClock {
  readonly #calendar: Calendar;

  constructor(clock: Clock, calendar: Calendar) {
    super(clock);
    this.#calendar = calendar;
  }

  override stamp(): Micros | undefined {
    const stamp = super.stamp();
    return stamp === undefined ? undefined : stamp + ageOf(this.#calendar);
  }

  override since(stamp: Micros): Micros {
    return super.since(stamp - ageOf(this.#calendar));
  }
}

/** As the nodes have them. */
export interface Expiring {
  readonly config: KelpieConfig;
  readonly capacities: Capacities;
}

/** Call it right after a skip of this length. */
export async function ageResults(platform: Platform, calendar: Calendar, { config, capacities }: Expiring, micros: Micros): Promise<void> {
  const before = ageOf(calendar);
  ages.set(calendar, { micros: before + micros });
  if (!isPassDue(config, before, before + micros)) return;
  const clusterClock = new AgeingClusterClock(platform.clock, calendar);
  const runtime = { platform, config, capacities, clusterClock, emitter: new Emitter(platform.tracer) };
  await clusterClock.start((body) => inTransaction(runtime, 'clock of the cluster', body));
  clusterClock.close();
  try {
    await expireOutcomes(runtime, () => true);
  } catch (error) {
    // As on a node, the next pass does the rest.
    if (!(error instanceof KelpieError)) throw error;
  }
}
