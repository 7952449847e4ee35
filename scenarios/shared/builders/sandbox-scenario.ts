/** Makes a scenario for actors with sandboxes. Each actor has files before the chaos phase, and all are read back after it. */
import { Migrations } from '../../../src/kelpie/migration/migrations.js';
import { SandboxNode } from '../../../src/kelpie/sandboxes/sandbox-node.js';
import type { Workload } from '../../../src/core/run.js';
import { kelpieScenario, type KelpieScenarioOptions } from './kelpie-scenario.js';
import { allInvariantsExcept } from './kelpie-system.js';
import { SandboxClient, type SandboxOperation } from '../workloads/sandbox-client.js';
import type { Scenario } from '../../../src/core/scenario.js';
import { SECOND } from '../../../src/core/time.js';

const POOL_TIMES = { acquireMicros: 2 * SECOND, stepMicros: 2 * SECOND, sweepMicros: SECOND };

type SandboxWorkload = Workload & {
  readonly pool: Readonly<Record<string, number>>;
  /** Bytes with which each file begins. */
  readonly padding?: number;
};
type Options = KelpieScenarioOptions<SandboxWorkload, SandboxOperation, SandboxClient>;
type Design = Pick<Options, 'id' | 'summary' | 'sometimes' | 'offers' | 'faultFactor' | 'chaosMicros' | 'knobs' | 'draw'> & {
  /** Ids of the actors, from `s1`. */
  readonly boxes: readonly string[];
};

export const sandboxNode = (pool: SandboxWorkload['pool']): SandboxNode => new SandboxNode({ ...POOL_TIMES, ...pool });

export const sandboxScenario = ({ boxes, knobs, ...design }: Design): Scenario =>
  kelpieScenario<SandboxWorkload, SandboxOperation, SandboxClient>({
    invariants: allInvariantsExcept('conservation'),
    targetActor: 'sandboxes:s1',
    // Short phases and idle times, because an idle actor only renews its lease.
    chaosMicros: [2 * SECOND, 4 * SECOND, 6 * SECOND],
    ...design,
    knobs: { idleMicros: { min: 50_000, max: 20 * SECOND, normal: 3 * SECOND }, ...knobs },
    program(_, { workload }) {
      const sandboxes = sandboxNode(workload.pool);
      return { actors: sandboxes.actors, services: [new Migrations(), sandboxes] };
    },
    openClient: (context) => new SandboxClient(context),
    async setUp(user, { padding = 0 }) {
      for (const box of boxes) await user.begin(box, padding);
    },
    async verify(user) {
      await user.probe('s1');
      await user.finish(boxes);
    },
  });
