/** A Vitest reporter that fails a run in which a test was skipped, as for a missing program, or in which the sample of a sweep has no test. */
import type { Reporter, TestModule } from 'vitest/node';
import type { CountedModule } from './closing-line.js';
import { SWEEPS } from './sweeps.js';

const isRoot = process.getuid?.() === 0;

/** Tests that no installed package lets run, by a part of their names. */
const MAY_SKIP: readonly string[] = [
  // It has a workflow of its own.
  'FDB_CLUSTER_FILE is not set',
  'needs a Node with Temporal',
  // Root may write anywhere, and only root may mount.
  isRoot ? 'refuses a folder without write permission' : 'on a small disk',
];

/** @param sample selects the tests that were to run; all of them when absent. */
export function omissionsOf({ relativeModuleId: file, children }: CountedModule, sample?: RegExp): string[] {
  // Vitest joins names with a space when it filters.
  const wanted = [...children.allTests()].filter(({ fullName }) => sample?.test(fullName.replaceAll(' > ', ' ')) ?? true);
  if (wanted.length === 0) return [`${file} ran no test; correct its sample in tools/suite/sweeps.ts`];
  return wanted
    .filter((test) => test.result().state === 'skipped' && !MAY_SKIP.some((part) => test.fullName.includes(part)))
    .map(({ fullName }) => `${file} skipped "${fullName}"; install what it needs in .ci/setup`);
}

export class NoSkips implements Reporter {
  readonly #isSampled: boolean;

  constructor(isSampled: boolean) {
    this.#isSampled = isSampled;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const omissions = modules.flatMap((module) =>
      omissionsOf(module, this.#isSampled ? SWEEPS[module.relativeModuleId]?.sample : undefined),
    );
    if (omissions.length === 0) return;
    console.error(omissions.join('\n'));
    process.exitCode = 1;
  }
}
