/**
 * Settings for the agents of a node, for operators and for simulations that draw them. They are checked as a whole before the node starts.
 */
import type { Micros } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { changedSettings, type Ranges } from '../settings/settings.js';
import { MESSAGE_BYTES_MAX, OUTCOME_KEPT_MICROS, WAL_KEPT_MICROS } from '../settings/limits.js';

export interface AgentOptions {
  /** Shortest time for which idempotency keys are kept. */
  readonly keptMicros: Micros;
  /** Longest pause between two sweeps, which look for messages that no node works on and for idempotency keys to delete. The shortest is half of it. */
  readonly sweepMicros: Micros;
  /** Agents that one sweep looks at. If it finds an abandoned message, it looks at all. */
  readonly sweepPage: number;
  /** Another node takes over a step that has made no progress for this long, unless its node is still waiting for the model. At least `peerMicros` times `peerTries`. */
  readonly takeOverMicros: Micros;
  /** Longest time of one request to the model. If only `peerMicros` is set, that applies to the model too. */
  readonly modelMicros: Micros;
  /** Longest time of one request to a tool or an HTTP resource. */
  readonly peerMicros: Micros;
  /** Largest number of requests for one step. */
  readonly peerTries: number;
  /** Largest size of the system prompt and the turns in one request to the model, as JSON. Beyond it, the oldest exchanges are left out, and then the ends of long results. */
  readonly conversationBytesMax: number;
  /** How long an agent waits for another agent's response. */
  readonly askMicros: Micros;
  /** How long a stopping node works on its current steps before it hands them over to other nodes. Below `peerMicros`, a stop may interrupt a tool. */
  readonly drainMicros: Micros;
  /** How long finished steps stay in the journal. */
  readonly journalKeptMicros: Micros;
  /** Size at which the journal begins a new file. Only whole files are removed. */
  readonly journalSegmentBytes: number;
  /** Size of the journal from which further steps are not journaled. The steps that it has may still add to it. */
  readonly journalBytesMax: number;
}

const AGENT_DEFAULTS: AgentOptions = {
  keptMicros: OUTCOME_KEPT_MICROS,
  sweepMicros: 10_000_000,
  sweepPage: 200,
  takeOverMicros: 180_000_000,
  // As in the clients of OpenAI and Anthropic.
  modelMicros: 600_000_000,
  peerMicros: 30_000_000,
  peerTries: 4,
  conversationBytesMax: MESSAGE_BYTES_MAX,
  // Longer than the other agent waits for its model.
  askMicros: 900_000_000,
  drainMicros: 30_000_000,
  journalKeptMicros: WAL_KEPT_MICROS,
  journalSegmentBytes: 1_000_000,
  journalBytesMax: 64_000_000,
};

const HOUR: Micros = 3_600_000_000;

const RANGES: Ranges<keyof AgentOptions> = {
  keptMicros: [1, OUTCOME_KEPT_MICROS],
  sweepMicros: [1_000, HOUR],
  sweepPage: [1, 10_000],
  takeOverMicros: [1_000, HOUR],
  modelMicros: [1, HOUR],
  peerMicros: [1, 120_000_000],
  peerTries: [1, 10],
  conversationBytesMax: [1_000, MESSAGE_BYTES_MAX],
  askMicros: [1, HOUR],
  drainMicros: [0, 120_000_000],
  journalKeptMicros: [0, WAL_KEPT_MICROS],
  journalSegmentBytes: [1_000, 64_000_000],
  journalBytesMax: [1_000, 1_000_000_000],
};

/** The default settings with these changes. Errors: `invalid-argument`, with the field, its value and the legal ones. */
export function agentOptions(changes: Partial<AgentOptions> = {}): AgentOptions {
  const checked = changedSettings('agents', AGENT_DEFAULTS, RANGES, changes);
  const options = { ...checked, modelMicros: changes.modelMicros ?? changes.peerMicros ?? checked.modelMicros };
  const { peerMicros, peerTries, takeOverMicros, journalSegmentBytes, journalBytesMax } = options;
  if (takeOverMicros < peerMicros * peerTries) {
    throw new KelpieError(
      'invalid-argument',
      `agents.takeOverMicros must be at least peerMicros * peerTries = ${peerMicros * peerTries}, is ${takeOverMicros}: ` +
        'a step would be taken from a driver that still works on it',
    );
  }
  if (journalBytesMax < journalSegmentBytes) {
    throw new KelpieError(
      'invalid-argument',
      `agents.journalBytesMax must be at least journalSegmentBytes = ${journalSegmentBytes}, is ${journalBytesMax}: ` +
        'the journal would be full before one of its files can be removed',
    );
  }
  return options;
}
