/** Plays one counterexample with one version of the runtime, and checks the invariants on all its events. */
import type { Invariant } from '../../src/core/invariant.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import type { Micros } from '../../src/core/ports.js';
import type { Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { Departure } from './director.js';
import type { CounterexampleStep, Player } from './counterexample.js';
import { stage } from './stage.js';

export interface PlayedStep {
  /** The action of the model with its arguments. */
  readonly action: string;
  /** How the player made it happen. */
  readonly did: string;
  /** The events of the step, as indexes of the trace: the first one, and the one after the last. */
  readonly events: readonly [from: number, to: number];
}

export interface Played {
  /** The steps that happened. */
  readonly steps: readonly PlayedStep[];
  /** The step at which the runtime did something else; undefined when all steps happened. */
  readonly departure: { readonly action: string; readonly why: string } | undefined;
  /** The first violation of each invariant. */
  readonly violations: readonly Violation[];
  readonly trace: readonly TraceEvent[];
}

/** Pause between two steps. Commits within the same millisecond share a version, so their order would not show. */
const PAUSE_MICROS: Micros = 2_000;

/** Rejects when the run does not finish. */
export async function play(
  player: Player,
  steps: readonly CounterexampleStep[],
  parts: KelpieParts,
  invariants: readonly Invariant[],
): Promise<Played> {
  const taken: PlayedStep[] = [];
  let departure: Played['departure'];
  const { clients, play: begin } = player.begin();
  const { trace } = await stage({
    nodes: player.nodes,
    serve: (platform) => player.serve(platform, parts),
    clients,
    script: async (director) => {
      const played = begin(director);
      try {
        for (const [at, step] of steps.entries()) {
          const from = director.eventLog.length;
          const did = await played.take(step, steps.slice(at + 1));
          await director.sleep(PAUSE_MICROS);
          taken.push({ action: step.action.label, did, events: [from, director.eventLog.length] });
        }
      } catch (error) {
        if (!(error instanceof Departure)) throw error;
        departure = { action: steps[taken.length]?.action.label ?? '', why: error.message };
      }
      try {
        await played.showEffects();
      } finally {
        played.end();
      }
    },
  });
  return { steps: taken, departure, violations: judged(trace, invariants), trace };
}

/** The first violation of each invariant. Liveness is not checked, because the run has no time to converge. */
function judged(trace: readonly TraceEvent[], invariants: readonly Invariant[]): readonly Violation[] {
  return invariants.flatMap(({ id, statement, spec, kind, start }) => {
    if (kind !== 'always') return [];
    const checker = start();
    const about = { invariant: id, statement, promise: statement, ...(spec === undefined ? {} : { spec }) };
    for (const event of trace) {
      const violation = checker.observe(event);
      if (violation !== undefined) return [{ ...about, ...violation }];
    }
    const last = checker.finish?.();
    return last === undefined || last === 'unknown' ? [] : [{ ...about, ...last }];
  });
}
