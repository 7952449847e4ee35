/** In Vitest, a test finds the files of earlier ones, and in a simulation it does not. A failure says so if it has missed such a file. */
import { posix } from 'node:path';
import type { TraceEvent } from '../../../src/core/trace.js';
import { TEST_HOST } from '../../../src/simulation-api/discovery.js';

interface Writer {
  readonly name: string;
}

/** The paths that the test has not found, or has listed. */
function lookedFor({ node, body, observed }: TraceEvent): readonly { readonly path: string; readonly isListed: boolean }[] {
  const isMissing = node === TEST_HOST && body.type === 'disk' && Reflect.get(body, 'outcome') === 'ENOENT';
  const listed = (observed?.steps ?? []).filter((step) => step.node === TEST_HOST && step.operation === 'list');
  return [
    ...(isMissing ? [{ path: posix.resolve('/', String(Reflect.get(body, 'path'))), isListed: false }] : []),
    ...listed.map(({ path = '' }) => ({ path: posix.resolve('/', path), isListed: true })),
  ];
}

export class EarlierFiles {
  /** By absolute path. */
  readonly #writers = new Map<string, Writer>();

  /** Call it when the test is over. */
  add(test: Writer, written: Iterable<string>): void {
    for (const path of written) this.#writers.set(path, test);
  }

  /** @param own the paths that the failing test writes itself, and so does not expect of another one */
  adviceFor(trace: readonly TraceEvent[], own: ReadonlySet<string>): string | undefined {
    const others = [...this.#writers].filter(([path]) => !own.has(path));
    if (others.length === 0) return undefined;
    for (const { path, isListed } of trace.flatMap(lookedFor).reverse()) {
      const [file, writer] = others.find(([other]) => (isListed ? posix.dirname(other) : other) === path) ?? [];
      if (writer !== undefined)
        return `This run has not found ${file}, which the test '${writer.name}' wrote: each run has its own disk. Write such files in a hook.`;
    }
    return undefined;
  }
}
