/** Starts the longest sweeps first, so that both cores end together, and narrows each sweep to its sample for `npm run test:samples`. */
import { relative, sep } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { type Sweep, SWEEPS } from './sweeps.js';

const sweepOf = ({ project, moduleId }: TestSpecification): Sweep | undefined =>
  SWEEPS[relative(project.config.root, moduleId).replaceAll(sep, '/')];

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const secondsOf = (file: TestSpecification): number => sweepOf(file)?.seconds ?? 0;
    return (await super.sort(files)).sort((a, b) => secondsOf(b) - secondsOf(a));
  }
}

export class OnlySamples extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // Vitest knows each specification by its identity, so a new one would not run.
    for (const file of files) Object.assign(file, { testNamePattern: sweepOf(file)?.sample });
    return super.sort(files);
  }
}
