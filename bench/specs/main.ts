/**
 * `npm run bench:specs -- OTHER`: the CPU time of checking three models, beside TLC and the release in the directory OTHER, and that of a storm
 * whose spec has no state graph. It needs Java and TLC.
 */
import { join, resolve } from 'node:path';
import { nodeCpuMs } from '../bench.js';

const MODELS = ['checkpoint/KelpieCheckpoint', 'actor-state/KelpieActorState', 'cluster-membership/KelpieClusterMembership'];
const STORM = 'storm --scenario ./examples/raft/raft-spec.sim.ts --seeds 300 --workers 1';

const [named] = process.argv.slice(2);
if (named === undefined) {
  console.error('name the directory of another release of kelpie-dst, such as node_modules/kelpie-dst');
  process.exit(2);
}
const own = join(import.meta.dirname, '../../..');
const other = resolve(named);

/** The seconds of each command, which is a release and its arguments. */
const secondsOf = (commands: Record<string, readonly [string, readonly string[]]>): Record<string, number> =>
  Object.fromEntries(
    Object.entries(commands).map(([side, [release, args]]) => [
      side,
      Math.round(nodeCpuMs(release, ['dist/runner/cli.js', ...args]) / 100) / 10,
    ]),
  );

const checks = MODELS.map((model) => {
  const check = ['spec', 'check', join(own, 'specs', `${model}.tla`), '--engine'];
  return {
    work: model,
    ...secondsOf({ own: [own, [...check, 'embedded']], other: [other, [...check, 'embedded']], tlc: [own, [...check, 'tlc']] }),
  };
});
const storm = STORM.split(' ');
// The first run of a spec tries to explore it, and the cache keeps the result.
for (const release of [own, other]) nodeCpuMs(release, ['dist/runner/cli.js', 'run', ...storm.slice(1, 3), '--seed', '0']);
console.table([...checks, { work: STORM, ...secondsOf({ own: [own, storm], other: [other, storm], tlc: [own, [...storm, '--tlc']] }) }]);
