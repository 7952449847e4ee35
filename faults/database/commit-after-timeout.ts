/**
 * A timeout, unlike 1021, does not end a commit that was sent. So the program may look for the commit, not find it, and then have it
 * take effect, unless it conflicts or is too old by then.
 */
import { judging } from '../../src/core/fault.js';
import { databaseErrorCode } from '../../src/core/ports.js';
import { hits, parameters, rate, servers } from '../parameters.js';

/** From 128 µs to 4 s, in powers of two, so that it falls between any two of the program's next steps. */
const LATE_BITS = { min: 7, max: 21 } as const;

export const commitAfterTimeout = judging('database', {
  id: 'database/commit-after-timeout',
  summary: 'Commits time out in the client (1031), and take effect later',
  needs: ['database'],
  effects: ['service-error', 'delay'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge(event, params, random) {
    if (event.commit === undefined || !hits(event, params, random)) return undefined;
    const leastMicros = 1 << random.between(LATE_BITS.min, LATE_BITS.max);
    const lateMicros = random.between(leastMicros, 2 * leastMicros);
    return { kind: 'fail', code: databaseErrorCode.transactionTimedOut, applied: true, lateMicros };
  },
});
