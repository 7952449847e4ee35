/** Follows the chaos phase of a run. Searches vary nothing after it, so they must say when a simulation went on. */
import type { Micros } from '../../src/core/ports.js';
import type { Case } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { TraceEvent } from '../../src/core/trace.js';

export class ChaosWatch {
  isChaos = false;
  /** The phase ended at its time limit, in a scenario whose clients should have ended it. */
  isOutlasted = false;
  readonly #limit: Micros;
  #begunAt: Micros = 0;

  constructor({ chaosMicros }: Case, scenario: Scenario | undefined) {
    this.#limit = scenario?.endsWithClients === true ? chaosMicros : Number.POSITIVE_INFINITY;
  }

  event({ body, at }: TraceEvent): void {
    if (body.type !== 'phase' || !('phase' in body)) return;
    if (this.isChaos) this.isOutlasted = at >= this.#begunAt + this.#limit;
    this.isChaos = body.phase === 'chaos';
    if (this.isChaos) this.#begunAt = at;
  }
}
