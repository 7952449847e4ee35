/** A vitest reporter that prints the counts of tests as the last line, for other tools: `12 passed, 0 failed, 3 skipped`. */
import type { Reporter, SerializedError, TestModule } from 'vitest/node';

export default class ClosingLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    // After the output of all other reporters.
    process.once('exit', () => console.log([...unfinished(modules), closingLine(modules, unhandled.length)].join('\n')));
  }
}

/** The part of a test module that is needed for counting. */
export interface CountedModule {
  readonly relativeModuleId: string;
  errors(): readonly unknown[];
  readonly children: {
    allTests(): Iterable<{ readonly fullName: string; readonly tags: readonly string[]; result(): { readonly state: string } }>;
    allSuites(): Iterable<{ errors(): readonly unknown[] }>;
  };
}

/** Vitest does not say in which file a worker died. Results arrive in batches, so the test that ran may be a later one. */
export function unfinished(modules: readonly CountedModule[]): string[] {
  return modules.flatMap((module) => {
    const first = [...module.children.allTests()].find((test) => test.result().state === 'pending');
    return first === undefined ? [] : [`${module.relativeModuleId} did not finish: no result from "${first.fullName}" on`];
  });
}

/** A file that does not load, a hook that throws and an error outside of tests each count as one failure. */
export function closingLine(modules: readonly CountedModule[], unhandled: number): string {
  let passed = 0;
  let skipped = 0;
  let failed = unhandled;
  for (const module of modules) {
    failed += module.errors().length;
    for (const suite of module.children.allSuites()) failed += suite.errors().length;
    for (const test of module.children.allTests()) {
      const { state } = test.result();
      if (state === 'passed') passed++;
      else if (state === 'skipped') skipped++;
      // `pending` means that the test never ended.
      else failed++;
    }
  }
  return `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`;
}
