/** What operators do on ordinary days. None of it is a fault, so it excuses no slow call and no wrong read. */
import type { Clock, Micros, Platform, Random } from '../../../src/core/ports.js';
import type { Operation } from '../../../src/core/run.js';
import type { Stage } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';
import { performOnSchedule } from '../builders/kelpie-system.js';
import { beginInspections, type CounterCall } from '../fitness/inspection.js';
import { type Fleet, type FleetHost, fleetOf } from './fleet.js';

/**
 * - `restart`: so many `times`, a node stops gracefully and stays down for `micros`. With a `stride` of 0, it is always the same one.
 * - `shutdown`: all nodes stop, and stay down for `micros`, which is past their pending timers.
 * - `replace`: a node on a new machine starts `micros` before its predecessor stops.
 */
export type Maintenance = Operation & {
  readonly kind: (typeof KINDS)[number];
  readonly op: string;
  readonly place: number;
  readonly times: number;
  readonly stride: number;
  readonly micros: Micros;
};

const KINDS = ['restart', 'shutdown', 'replace'] as const;
const DURATIONS: Readonly<Record<Maintenance['kind'], readonly Micros[]>> = {
  restart: [0, 0, SECOND / 2, 4 * SECOND],
  shutdown: [4 * SECOND, 8 * SECOND],
  replace: [0, SECOND / 4, SECOND / 2, 2 * SECOND],
};
const READY_LOOK_MICROS: Micros = 200_000;

export const isMaintenance = (operation: Operation): operation is Maintenance => KINDS.some((kind) => kind === operation.kind);

export interface MaintenanceSizes {
  readonly client: number;
  readonly nodes: number;
  readonly chaosMicros: Micros;
  /** Different kinds in one run. */
  readonly kinds: number;
  readonly restartsMax: number;
}

export function drawMaintenance(random: Random, { client, nodes, chaosMicros, kinds, restartsMax }: MaintenanceSizes): Maintenance[] {
  const shareMicros = Math.floor(chaosMicros / kinds);
  return random
    .shuffle(KINDS)
    .slice(0, kinds)
    .map((kind, nth) => ({
      kind,
      op: `c${client}-${nth}`,
      client,
      atMicros: nth * shareMicros + random.int(shareMicros >> 1),
      place: random.int(nodes),
      times: kind === 'restart' ? random.between(1, restartsMax) : 1,
      micros: random.pick(DURATIONS[kind]),
      stride: random.int(2),
    }));
}

const isReady = ({ design }: Fleet, host: FleetHost): Promise<boolean> => design.isReady?.(host) ?? Promise.resolve(true);

/** Puts the hosts into service when they are ready. */
export async function admit(clock: Clock, fleet: Fleet, hosts: readonly FleetHost[]): Promise<void> {
  for (const host of hosts) {
    while (!(await isReady(fleet, host))) await clock.sleep(READY_LOOK_MICROS);
    fleet.inService.add(host.name);
  }
}

/** The program of the operator. */
export async function maintain(platform: Platform, stage: Stage, work: readonly Maintenance[], call: CounterCall): Promise<void> {
  const operator = new Operator(platform.clock, fleetOf(stage), await beginInspections(platform, stage, call));
  await performOnSchedule(platform, work, (maintenance) => operator.perform(maintenance));
}

class Operator {
  readonly #clock: Clock;
  readonly #fleet: Fleet;
  readonly #inspect: (when: string) => Promise<void>;

  /** @param inspect is called after each step, with words for that moment. */
  constructor(clock: Clock, fleet: Fleet, inspect: (when: string) => Promise<void>) {
    this.#clock = clock;
    this.#fleet = fleet;
    this.#inspect = inspect;
  }

  async perform({ kind, place, times, stride, micros }: Maintenance): Promise<void> {
    const { places } = this.#fleet;
    if (kind === 'shutdown') return this.#restart(places, micros);
    if (kind === 'replace') return this.#replace(place % places.length, micros);
    for (let nth = 0; nth < times; nth++) await this.#restart([this.#at(place + nth * stride)], micros);
  }

  #at(place: number): FleetHost {
    const { places } = this.#fleet;
    return places[place % places.length] as FleetHost; // a cluster has a node
  }

  async #restart(hosts: readonly FleetHost[], downMicros: Micros): Promise<void> {
    await this.#stop(hosts);
    await this.#clock.sleep(downMicros);
    for (const host of hosts) host.restart();
    await admit(this.#clock, this.#fleet, hosts);
    await this.#inspect('after a restart');
  }

  async #replace(place: number, overlapMicros: Micros): Promise<void> {
    const fleet = this.#fleet;
    const replacement = fleet.startReplacement(place);
    await this.#clock.sleep(overlapMicros);
    // One that has the name of its predecessor may wait for the end of that.
    if (await isReady(fleet, replacement)) fleet.inService.add(replacement.name);
    await this.#inspect('beside a replacement');
    await this.#stop([this.#at(place)], () => fleet.design.takeOver?.(place, replacement));
    fleet.places[place] = replacement;
    await admit(this.#clock, fleet, [replacement]);
    await this.#inspect('after a replacement');
  }

  async #stop(hosts: readonly FleetHost[], stopped?: () => void): Promise<void> {
    const { inService } = this.#fleet;
    for (const { name } of hosts) inService.delete(name);
    await Promise.all(hosts.map((host) => host.stop()));
    stopped?.();
    if (inService.size > 0) await this.#inspect('after a graceful stop');
  }
}
