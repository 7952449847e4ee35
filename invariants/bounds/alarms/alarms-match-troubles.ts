/** The runtime survives a needless alarm and a missing one, so responses stay right. Only what the simulator really did shows either. */
import type { Invariant } from '../../../src/core/invariant.js';
import type { EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import type { Row } from '../../shared/tables/row.js';
import { table } from '../../shared/tables/table.js';
import { MEMBERSHIP_ALARMS } from './membership-alarms.js';
import { REACTION_ROWS } from './reactions.js';
import { stopsReturnAll } from './returns.js';
import { RUNTIME_ALARMS } from './runtime-alarms.js';
import { STALL_ROWS } from './stalls.js';

export const ALARM_ROWS: readonly Row[] = [...MEMBERSHIP_ALARMS, ...RUNTIME_ALARMS, ...REACTION_ROWS, ...STALL_ROWS, stopsReturnAll];

export const alarmsMatchTroubles: Invariant<EventBody> = table({
  id: 'alarms-match-troubles',
  statement: 'A node raises an alarm only for a real trouble, and reacts to a lasting one within the time that its settings give.',
  rows: ALARM_ROWS,
  names: Object.fromEntries(ALARM_ROWS.flatMap(({ id, statement }) => (id === undefined ? [] : [[id, statement]]))),
});
