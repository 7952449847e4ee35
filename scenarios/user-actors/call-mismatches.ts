/** What a real node logs about an operation that runs again with other calls is a failure in a simulation, unless that is turned off. */
import type { ProgramEvent, Tracer } from '../../src/core/ports.js';
import type { Stage } from '../../src/core/scenario.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { MISMATCH_REMEDY, mismatchText } from '../../src/kelpie/events/repeat-events.js';
import { parseActorKey } from '../../src/kelpie/values/ids.js';

const CHECK = 'repeats-make-the-same-calls';
const SKIP_REMEDY = 'let no other operation change the state on which a failed reminder depends';

/** @param counting the actors that run a reminder which has read how often it has failed. Returning without a call is how one gives up. */
export const judgingMismatches = (
  tracer: Tracer,
  stage: Pick<Stage<unknown>, 'option' | 'caveat'>,
  counting: ReadonlySet<string>,
): Tracer => ({
  count: (...given) => tracer.count(...given),
  emit(event: ProgramEvent, error) {
    tracer.emit(event, error);
    const body = event as KelpieEvent;
    if (body.type !== 'call.mismatch') return;
    const advice = body.how === 'skipped' ? SKIP_REMEDY : MISMATCH_REMEDY;
    const hasGivenUp = body.how === 'skipped' && counting.has(body.actor);
    if (!hasGivenUp && stage.option('failsOnCallMismatch') !== false) {
      const seen = `${mismatchText(body)}; ${advice}. If the difference is harmless, set failsOnCallMismatch: false`;
      const failure = { type: 'check.failed', check: CHECK, expected: 'an operation that runs again makes the same calls', seen } as const;
      return tracer.emit(failure);
    }
    // Without ids, so that a storm lists it once.
    const actor = parseActorKey(body.actor).namespace;
    const target = parseActorKey(body.target).namespace;
    stage.caveat({
      id: `call-mismatch/${actor}/${target}/${body.how}`,
      text: `${mismatchText({ ...body, actor, target })}. ${hasGivenUp ? 'Its reminder has given up; undo that call if it must not stay' : `Unless that is harmless, ${advice}`}.`,
    });
  },
});
