/** What the steps of one run share: its hosts, which each step uses for other programs. */
import type { Micros, NodeId, Platform } from '../../../src/core/ports.js';
import type { Stage } from '../../../src/core/scenario.js';
import { Fleet, type FleetHost } from '../../shared/operators/fleet.js';
import { clearStore } from './store.js';
import { reusable } from './wires.js';

/** Until the last commits and messages of killed processes have arrived. */
const SETTLE_MICROS: Micros = 50_000;

export class Site {
  readonly platform: Platform;
  readonly #fleet: Fleet;
  readonly #programs = new Map<NodeId, (platform: Platform) => Promise<void>>();

  constructor(platform: Platform, stage: Stage) {
    this.platform = { ...platform, transport: reusable(platform.transport) };
    this.#fleet = new Fleet(stage, 0, { launch: (name) => stage.hosts.start(name, async (own) => this.#programs.get(name)?.(own)) });
  }

  launch(name: NodeId, program: (platform: Platform) => Promise<void>): void {
    this.#programs.set(name, program);
    const handle = this.#fleet.find(name);
    if (handle === undefined) this.#fleet.add(name);
    else handle.restart();
  }

  host(name: NodeId): FleetHost {
    const handle = this.#fleet.find(name);
    if (handle === undefined) throw new Error(`the drill has not started ${name}`);
    return handle;
  }

  /** Leaves no process and no stored key, so that each step stands alone. */
  async clear(): Promise<void> {
    for (const handle of this.#fleet.places) handle.crash();
    await this.platform.clock.sleep(SETTLE_MICROS);
    await clearStore(this.platform.database);
  }
}
