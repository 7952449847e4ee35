/** A command finds the files that its actor has committed: never those of a call that failed, nor an older copy. */
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

const filesText = (digest: string | null): string => (digest === null ? 'no files' : `files ${digest.slice(0, 8)}`);

export const configurationAtomicity: CountingInvariant<EventBody> = {
  id: 'configuration-atomicity',
  statement: 'Every command in a sandbox runs on the files that its actor has committed.',
  kind: 'always',
  spec: 'KelpieSandbox!ConfigurationAtomicity',
  eventTypes: ['sandbox.run'],
  start: () => ({
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (body.type === 'sandbox.run') this.comparisons++;
      if (body.type !== 'sandbox.run' || body.files === body.kept) return undefined;
      return violationAt(
        event,
        `${body.program} of ${body.actor} runs on ${filesText(body.kept)}`,
        `its sandbox has ${filesText(body.files)}`,
      );
    },
  }),
};
