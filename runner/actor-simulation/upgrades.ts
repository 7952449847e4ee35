/** The rollouts of an actor simulation, and the caveats for what they leave untested. */
import { Attached } from '../../src/core/attached.js';
import type { Hosts } from '../../src/core/hosts.js';
import type { Micros, Random } from '../../src/core/ports.js';
import { drawRollout, type Rollout } from '../../src/core/rollout.js';
import type { Caveat, Workload } from '../../src/core/run.js';
import { serverIds } from '../../src/core/scenario.js';
import type { ActorType } from '../../src/kelpie/actor/actor.js';
import { rolloutKindsIn } from '../../src/simulation-api/host-versions.js';
import type { ActorSimulationOptions } from './options.js';

type Versions = Pick<ActorSimulationOptions, 'actors' | 'previousActors' | 'rollouts'>;

const versionIn = (types: readonly ActorType[], { namespace }: ActorType): number | undefined =>
  types.flatMap((type) => (type.namespace === namespace ? [type.version ?? 0] : []))[0];

/** Kelpie promises a rollback only if the previous code can serve every actor. So by default, another one ends with the current version. */
export function drawActorRollout(
  owner: string,
  versions: Versions,
  random: Random,
  workload: Workload,
  workMicros: Micros,
): Rollout | undefined {
  const { actors, previousActors, rollouts } = versions;
  if (previousActors === undefined) return undefined;
  const rollout = drawRollout(random.fork('upgrade'), {
    kinds: rolloutKindsIn(owner, rollouts),
    hosts: serverIds(workload),
    workMicros,
    operations: workload.operations,
  });
  const isOneWay = actors.some((type) => (versionIn(previousActors, type) ?? Number.NEGATIVE_INFINITY) < (type.version ?? 0));
  return rollout?.kind === 'rollback' && isOneWay && rollouts === undefined ? { ...rollout, isRepeated: true } : rollout;
}

/** Notes which types have migrated a state in one run. */
class MigrationWatch {
  readonly #migrated = new Set<string>();

  watched(type: ActorType): ActorType {
    if (typeof type.migrate !== 'function') return type;
    const migrate: ActorType['migrate'] = (state, from) => {
      this.#migrated.add(type.namespace);
      return type.migrate?.(state, from);
    };
    return { ...type, migrate, create: (actor) => type.create(actor) };
  }

  caveats({ actors, previousActors = [], rollouts }: Versions, hasRollout: boolean): readonly Caveat[] {
    const idle = actors.filter((type) => typeof type.migrate === 'function' && !this.#migrated.has(type.namespace));
    return idle.flatMap((type) => {
      const mayMigrate = rollouts?.length !== 0 && (versionIn(previousActors, type) ?? Number.POSITIVE_INFINITY) < (type.version ?? 0);
      // Such a seed tests a fresh installation on purpose.
      if (mayMigrate && !hasRollout) return [];
      const remedy = mayMigrate
        ? "If that is so in most runs, store a state in 'setUp', and call that actor again in 'check'."
        : "Roll it out from a lower version in 'previousActors'.";
      const text = `The migrate of '${type.namespace}' never ran, so an upgrade that breaks its stored state would pass. ${remedy}`;
      return [{ id: `never-checked/migrate/${type.namespace}`, text }];
    });
  }
}

const watches = new Attached<Hosts, MigrationWatch>();

export function migrationsIn(hosts: Hosts): MigrationWatch {
  const watch = watches.get(hosts) ?? new MigrationWatch();
  watches.set(hosts, watch);
  return watch;
}
