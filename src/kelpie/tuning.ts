/**
 * The numbers of the runtime from which checks derive their bounds. A check that copied one would fail correct code when it changes. Invariants
 * may import nothing else of the runtime but its events, so that they stay independent of its logic.
 */
export { AGENT_ITERATIONS_MAX, AGENT_MESSAGES_KEPT, AGENT_PAUSE_MICROS_MAX, AGENT_TEXT_BYTES_MAX } from './agents/agent-state.js';
export { PEER_PAUSE } from './agents/peers.js';
export { REMOVAL_MICROS } from './actor/trials.js';
export { BUGGIFY_MOMENT_MICROS } from './buggify.js';
export { ATTEMPT_MICROS_DEFAULT } from './calls/client.js';
export { WORKING_MICROS } from './calls/rpc.js';
export { REFRESH_ROUNDS } from './membership/membership.js';
export { STORE_CHECK_PAUSE_MICROS } from './membership/store-check.js';
export { KEPT_LEASES } from './ownership/lease-judge.js';
export { DEADLINE_GRAIN_MICROS } from './primitives/deadlines.js';
export { RETRY_PAUSE } from './primitives/retry.js';
export { SILENT_POLLS } from './reminders/count-time.js';
export { CORRECTION_ONE_IN } from './reminders/reminder-clock.js';
export { PLACE_MICROS } from './reminders/reminders.js';
export { TURN_WAIT_MICROS } from './repeats/call-order.js';
export { REAL_CAPACITIES } from './settings/capacities.js';
export * as limits from './settings/limits.js';
export { RESOLUTION_RETRY_MICROS } from './storage/commit.js';
export { EXPIRY_PASSES } from './storage/outcome-expiry.js';
