/** Shows Vitest the files of programs, which the loader reads without it: for watch mode, and for coverage. */
import { projectFilesRead } from '../../src/node/loader/project-files.js';
import { isPackaged } from '../../src/node/loader/resolution.js';
import { globalObject, isSimulating } from '../../src/sim/guard/gate.js';
import type { CoveredWorker } from '../coverage/vitest-coverage.js';
import { afterOthers } from './run-here.js';

interface Worker extends CoveredWorker {
  readonly rpc: CoveredWorker['rpc'] & { ensureModuleGraphEntry(file: string, importer: string): Promise<void> };
}

const CODE = /\.[cm]?[jt]sx?$/;

/** Runs the simulations of a test. */
export async function withProgramsKnown(testFile: string, run: () => Promise<void>): Promise<void> {
  const worker = globalObject('__vitest_worker__') as Worker | undefined;
  if (worker === undefined || isSimulating()) return run();
  const isCovered = worker.config.coverage.enabled === true;
  const report = isCovered ? await (await import('../coverage/vitest-coverage.js')).coverPrograms(worker) : undefined;
  try {
    await run();
  } finally {
    // Not while a concurrent test simulates.
    await afterOthers(async () => {
      const files = [...projectFilesRead()].filter((file) => !isPackaged(file));
      // Vitest 4.0 does not have this request.
      await Promise.allSettled(files.map((file) => worker.rpc.ensureModuleGraphEntry(file, testFile)));
      await report?.(files.filter((file) => CODE.test(file)));
    });
  }
}
