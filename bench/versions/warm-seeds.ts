/** A process that keeps a simulation loaded, and measures single seeds of it with the package that its project has installed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { UsageError } from '../../src/core/usage-error.js';

/** It uses only what every release exports. */
const PROGRAM = `
import { draw, simulate } from 'kelpie-dst';
const { default: scenario } = await import(process.argv[1]);
await scenario.prepare();
process.on('message', async (seed) => {
  const begun = process.cpuUsage();
  const { run } = await simulate(draw(seed, scenario), { scenario });
  const { user, system } = process.cpuUsage(begun);
  process.send({ cpuSeconds: (user + system) / 1e6, events: run.events });
});`;

export interface WarmSeed {
  readonly cpuSeconds: number;
  readonly events: number;
}

export class WarmSeeds {
  readonly #child: ChildProcess;
  readonly #ended: Promise<never>;

  /** @param file a module whose default export is a simulation */
  constructor(directory: string, file: string) {
    const args = ['--input-type=module', '--eval', PROGRAM, pathToFileURL(file).href];
    this.#child = spawn(process.execPath, args, { cwd: directory, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    this.#ended = new Promise((_, reject) => this.#child.on('exit', () => reject(new UsageError(`the seeds of ${file} cannot be run`))));
    this.#ended.catch(() => undefined);
  }

  run(seed: number): Promise<WarmSeed> {
    this.#child.send(seed, () => {});
    return Promise.race([new Promise<WarmSeed>((resolve) => this.#child.once('message', resolve)), this.#ended]);
  }

  end(): void {
    this.#child.kill();
  }
}
