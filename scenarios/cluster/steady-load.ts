/**
 * Users call one actor at about two thirds of its capacity, wait two seconds, and try three times. Unlike other clients they do not wait for each other,
 * and go on through healing. So their retries can keep up an overload that a burst or a fault has started.
 */
import { Probe, type ProbeDesign, Tally } from '../../src/checkers/fitness/probe.js';
import { Attached } from '../../src/core/attached.js';
import type { Hosts } from '../../src/core/hosts.js';
import type { Figures } from '../../src/core/measurement.js';
import type { Micros } from '../../src/core/ports.js';
import type { Operation } from '../../src/core/run.js';
import { type Scenario, serverIds, type Stage } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { Membership } from '../../src/kelpie/membership/membership.js';
import { actorRef } from '../../src/kelpie/values/ids.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept, type ClientContext, NEAR_NETWORK } from '../shared/builders/kelpie-system.js';
import { METER, meterType } from '../shared/fitness/meter.js';

const HOT = actorRef(METER, 'hot');
const CHAOS_MICROS: Micros = 6 * SECOND;
const WORK_MICROS: Micros = 200_000;
const USUAL_GAP_MICROS: Micros = 340_000;
const BURST_GAP_MICROS: Micros = 100_000;
const PATIENCE_MICROS: Micros = 2 * SECOND;
const TRIES = 3;
const USERS_IN_ROUND = 6;
const LOAD: ProbeDesign = { name: 'a call under steady load', roundsBefore: 1, margins: {}, recoveryMicros: 40 * SECOND };

/** `load` lasts until the healed cluster has been measured. A `burst` adds so many users. */
type LoadOperation = Operation & { readonly op: string } & ({ readonly kind: 'load' } | { readonly kind: 'burst'; readonly users: number });

const probes = new Attached<Hosts, Probe>();

class Users {
  readonly #context: ClientContext;
  readonly #stage: Stage;
  /** Of each user so far: whether one of their tries succeeds. */
  readonly #visits: Promise<boolean>[] = [];
  #tally: Tally;

  constructor(context: ClientContext, stage: Stage) {
    this.#context = context;
    this.#stage = stage;
    this.#tally = new Tally(context.platform.clock);
  }

  async measureBefore(): Promise<void> {
    const probe = new Probe(LOAD, this.#stage);
    probes.set(this.#stage.hosts, probe);
    await this.read();
    await this.#underLoad(() => probe.measureBefore(() => this.#round()));
  }

  async perform(operation: LoadOperation): Promise<void> {
    if (operation.kind === 'burst') return this.#arrive(BURST_GAP_MICROS, () => this.#visits.length < operation.users);
    const { platform } = this.#context;
    await this.#underLoad(async () => {
      await platform.clock.sleep(CHAOS_MICROS);
      await probes.get(this.#stage.hosts)?.measureAgain(platform, () => this.#round());
    });
  }

  async read(): Promise<void> {
    await this.#context.client.invoke(HOT, 'get', null);
  }

  async #underLoad(work: () => Promise<void>): Promise<void> {
    let isDone = false;
    await Promise.all([this.#arrive(USUAL_GAP_MICROS, () => !isDone), work().then(() => (isDone = true))]);
  }

  async #arrive(gapMicros: Micros, goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      this.#visits.push(this.#tally.count(() => this.#visit(), Boolean));
      await this.#context.platform.clock.sleep(gapMicros);
    }
    await Promise.all(this.#visits);
  }

  async #visit(): Promise<boolean> {
    const { client, history } = this.#context;
    const options = { requestId: history.nextName(), deadlineMicros: PATIENCE_MICROS };
    for (let tries = 0; tries < TRIES; tries++) if ((await client.invoke(HOT, 'add', WORK_MICROS, options)).kind === 'ok') return true;
    return false;
  }

  /** Follows the next users until all of them have left. */
  async #round(): Promise<Figures> {
    const { clock } = this.#context.platform;
    const tally = new Tally(clock);
    this.#tally = tally;
    await clock.sleep(USERS_IN_ROUND * USUAL_GAP_MICROS);
    this.#tally = new Tally(clock);
    await Promise.all(this.#visits);
    return tally.figures();
  }
}

export const steadyLoad: Scenario = {
  ...kelpieScenario({
    id: 'steady-load',
    summary: 'A steady load with retries goes on through a burst, faults and healing, and must then be served as before',
    invariants: allInvariantsExcept('conservation'),
    sometimes: {},
    chaosMicros: [CHAOS_MICROS],
    targetActor: HOT.key,
    program: ({ clock }, { workload }) => ({ actors: [meterType(clock)], services: [new Membership({ seeds: serverIds(workload) })] }),
    openClient: (context, stage) => new Users(context, stage),
    draw(random, chaosMicros) {
      const operations: readonly LoadOperation[] = [
        { op: 'c1-0', client: 1, atMicros: 0, kind: 'load' },
        { op: 'c2-0', client: 2, atMicros: random.int(chaosMicros >> 1), kind: 'burst', users: random.pick([0, 25, 35]) },
      ];
      return { nodes: 3, clients: 2, operations };
    },
    setUp: (users) => users.measureBefore(),
    verify: (users) => users.read(),
  }),
  // The capacity of an actor depends on the time of a commit.
  network: NEAR_NETWORK,
};
