/** A recorded trace has more events than the invariants and specs got during its run. */
import type { Scenario } from '../../../src/core/scenario.js';
import type { TraceEvent, TraceListener } from '../../../src/core/trace.js';

const isPacket = ({ body }: TraceEvent): boolean =>
  body.type === 'deliver' || body.type === 'lose' || (body.type === 'send' && !('port' in body));

/** Passes on no packets, and nothing from the end that the scenario sets. */
export function onlyJudgedEvents(scenario: Pick<Scenario, 'endsAt' | 'judgedAs'> | undefined, take: TraceListener): TraceListener {
  const isEnd = scenario?.endsAt?.();
  const judge = scenario?.judgedAs?.(take) ?? take;
  let hasEnded = false;
  return (event) => {
    if (isPacket(event)) return;
    hasEnded ||= isEnd?.(event) === true;
    if (!hasEnded) judge(event);
  };
}
