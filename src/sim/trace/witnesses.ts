/** Asks the witnesses of a run what to add to its events. */
import type { NodeId } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';
import type { DurableFile, Testimony, Witness } from '../../core/witness.js';
import type { Mutation } from '../../database-client/write-buffer.js';

export interface Witnesses {
  readonly committed: (mutations: readonly Mutation[]) => Testimony;
  readonly emitted: (event: TraceEvent) => Testimony;
}

/** Undefined without any. */
export function witnessesOf(given: readonly Witness[] = [], diskOf: (node: NodeId) => readonly DurableFile[]): Witnesses | undefined {
  if (given.length === 0) return undefined;
  const witnesses = [...new Set(given)].map((start) => start());
  const joined = (ask: (witness: ReturnType<Witness>) => Testimony): Testimony => {
    let all: Testimony;
    for (const witness of witnesses) {
      const own = ask(witness);
      if (own !== undefined) all = { ...all, ...own };
    }
    return all;
  };
  return {
    committed(mutations) {
      const writes = mutations.filter((mutation) => mutation.kind === 'set' || mutation.kind === 'clear-range');
      return joined((witness) => witness.committed?.(writes));
    },
    emitted: (event) => joined((witness) => witness.emitted?.(event, () => diskOf(event.node))),
  };
}
