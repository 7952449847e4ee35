/** Plays one counterexample with one version of the runtime, and checks the invariants on all its events. */
import type { Invariant } from '../../src/core/invariant.js';
import type { Micros } from '../../src/core/ports.js';
import type { Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { Departure } from './director.js';
import type { Player } from './counterexample.js';
import { stage } from './stage.js';
import type { CounterexampleStep, PlayedStep, Played } from '../../src/core/counterexample.js';

/** Pause between two steps. Commits within the same millisecond share a version, so their order would not show. */
const PAUSE_MICROS: Micros = 2_000;

/** Events of the simulated world, of clients and of every request. They do not help to understand a step. */
const HIDDEN_TYPES = /^(disk|database|client\.\w+|op\.\w+|request\.\w+|invoke\.end)$/;
/** Fields that distinguish events of the same type. */
const SHOWN_FIELDS = ['key', 'id', 'token', 'decision', 'commit', 'outcome', 'code', 'why', 'reason', 'holder', 'pending'] as const;

function eventText({ node, body }: TraceEvent): string {
  const fields = SHOWN_FIELDS.flatMap((name) => {
    const value = (body as unknown as Readonly<Record<string, unknown>>)[name];
    return typeof value === 'string' || typeof value === 'number' ? [`${name}=${value}`] : [];
  });
  return [node, body.type, ...fields].join(' ');
}

/** Rejects when the run does not finish. */
export async function play(player: Player, steps: readonly CounterexampleStep[], invariants: readonly Invariant[]): Promise<Played> {
  const taken: Omit<PlayedStep, 'emitted'>[] = [];
  let departure: Played['departure'];
  const { clients, play: begin } = player.begin();
  const { trace } = await stage({
    nodes: player.nodes,
    serve: (platform) => player.serve(platform),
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
  const emittedIn = ([from, to]: PlayedStep['events']): readonly string[] =>
    trace
      .slice(from, to)
      .filter(({ node, body }) => node !== '' && !HIDDEN_TYPES.test(body.type))
      .map(eventText);
  return {
    steps: taken.map((step) => ({ ...step, emitted: emittedIn(step.events) })),
    departure,
    violations: judged(trace, invariants),
    trace,
  };
}

/** The first violation of each invariant. Liveness is not checked, because the run has no time to converge. */
function judged(trace: readonly TraceEvent[], invariants: readonly Invariant[]): readonly Violation[] {
  return invariants.flatMap(({ id, statement, spec, kind, eventTypes, start }) => {
    if (kind !== 'always') return [];
    const checker = start();
    const about = { invariant: id, statement, ...(spec === undefined ? {} : { spec }) };
    for (const event of trace) {
      if (eventTypes?.includes(event.body.type) === false) continue;
      const violation = checker.observe(event);
      if (violation !== undefined) return [{ ...about, ...violation }];
    }
    const last = checker.finish?.();
    return last === undefined || last === 'unknown' ? [] : [{ ...about, ...last }];
  });
}
