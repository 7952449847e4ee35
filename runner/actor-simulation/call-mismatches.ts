/** What a real node logs about an operation that runs again with other calls is a failure in a simulation, unless that is turned off. */
import type { Stage } from '../../src/core/scenario.js';
import { type CallMismatch, mismatchText, remedyOf } from '../../src/kelpie/events/repeat-events.js';
import { parseActorKey } from '../../src/kelpie/values/ids.js';
import type { CodeLines } from './code-lines.js';
import type { FailAt } from './unseen-errors.js';

export function judgeMismatch(body: CallMismatch, stage: Pick<Stage, 'option' | 'caveat'>, lines: CodeLines, fail: FailAt): void {
  const remedy = remedyOf(body.how);
  if (stage.option('failsOnCallMismatch') !== false) {
    const seen = `${mismatchText(body)}; ${remedy}. If an operator may drop such an operation, set failsOnCallMismatch: false`;
    const line = lines.callOf(body.actor, body.target, body.operation);
    return fail('repeats-make-the-same-calls', 'an operation that runs again makes the same calls', seen, line);
  }
  // Without ids, so that a storm lists it once.
  const actor = parseActorKey(body.actor).namespace;
  const target = parseActorKey(body.target).namespace;
  const text = mismatchText(body).replaceAll(body.actor, actor).replaceAll(body.target, target);
  stage.caveat({ id: `call-mismatch/${actor}/${target}/${body.how}`, text: `${text}. Unless an operator may drop it, ${remedy}.` });
}
