/** A Vitest reporter that lists the test files with the most CPU time, including that of the processes which they start. `.ci/steps` merges its lines. */
import type { Reporter, TestModule } from 'vitest/node';

const FILES_MAX = 20;

export class CostliestFiles implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const costs = modules.map((module) => ({
      file: module.relativeModuleId,
      seconds: Number(Reflect.get(module.meta(), 'cpuSeconds') ?? 0),
    }));
    const costliest = costs.sort((a, b) => b.seconds - a.seconds).slice(0, FILES_MAX);
    for (const { file, seconds } of costliest) console.log(`${seconds.toFixed(1).padStart(7)} CPU s  ${file}`);
  }
}
