/** A Vitest reporter that fails a run in which a test was skipped, as for a missing program. */
import type { Reporter, TestModule } from 'vitest/node';
import type { CountedModule } from './closing-line.js';
import { type Tier, tierOf } from './tiers.js';

const isRoot = process.getuid?.() === 0;

/** Tests that no installed package lets run, by a part of their names. */
const MAY_SKIP: readonly string[] = [
  // It has a workflow of its own.
  'FDB_CLUSTER_FILE is not set',
  // It has a step of its own in .ci/full.
  'the server at KELPIE_DST_LLAMA_SERVER',
  // Root may write anywhere, and only root may mount.
  isRoot ? 'refuses a folder without write permission' : 'on a small disk',
];

/** @param tiers select the tests that were to run; all of them when there are none. */
export function omissionsOf({ relativeModuleId: file, children }: CountedModule, ...tiers: readonly Tier[]): string[] {
  return [...children.allTests()]
    .filter(({ tags }) => tiers.length === 0 || tiers.includes(tierOf(tags)))
    .filter((test) => test.result().state === 'skipped' && !MAY_SKIP.some((part) => test.fullName.includes(part)))
    .map(({ fullName }) => `${file} skipped "${fullName}"; install what it needs in .ci/setup`);
}

export class NoSkips implements Reporter {
  readonly #tiers: readonly Tier[];

  constructor(tiers: readonly Tier[]) {
    this.#tiers = tiers;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const omissions = modules.flatMap((module) => omissionsOf(module, ...this.#tiers));
    if (omissions.length === 0) return;
    console.error(omissions.join('\n'));
    process.exitCode = 1;
  }
}
