/** What only a recorded run keeps: its trace, and the files of the project that its programs have read. */
import type { NodeId } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';
import { keptBeside } from './event-sources.js';

export class Recording {
  readonly trace: TraceEvent[] = [];
  /** Digests by path. Programs of several projects can read different files at one path. */
  readonly #files = new Map<string, Set<string>>();

  /** It is no event, because its process or the whole run is over. */
  keepUnfinishedLine(node: NodeId, text: string): void {
    const last = this.trace.at(-1);
    if (last !== undefined && text !== '') (last.unfinishedLines ??= []).push({ node, text });
  }

  /** Call it after the run, so that neither the hash nor an invariant gets the field `decoded`. */
  decodeValues(): void {
    for (const { body } of this.trace) {
      const { readable } = keptBeside(body);
      if (readable !== undefined) Object.assign(body, { decoded: readable() });
    }
  }

  read(path: string, digest: string): void {
    this.#files.set(path, (this.#files.get(path) ?? new Set<string>()).add(digest));
  }

  files(): Map<string, string> {
    return new Map([...this.#files].map(([path, digests]) => [path, [...digests].sort().join('+')]));
  }
}
