/** Follows the work of an agent on a message. The agent works on it wherever it is, and whether or not somebody watches. */
import { type AcceptedMessage, type AgentResult, type AgentService, type MessageView } from '../../agents/agent-service.js';
import type { Clock, Micros } from '../../../core/ports.js';

export interface WatchOptions {
  readonly agents: AgentService;
  readonly clock: Clock;
  readonly untilMicros: Micros;
  /** The last turn that the watcher knows. */
  readonly turnsAfter: number;
  isStopping(): boolean;
}

const POLL_MICROS_MIN: Micros = 50_000;
const POLL_MICROS_MAX: Micros = 1_000_000;

/**
 * Yields the message now and after each pause, with the turns that are new. Ends when the message is answered, when the time is over, or when
 * the node stops. Throws KelpieError when the message cannot be read, and a repetition would not help.
 */
export async function* watchMessage(agent: string, accepted: AcceptedMessage, options: WatchOptions): AsyncGenerator<MessageView, void> {
  const { agents, clock, untilMicros, isStopping } = options;
  let { turnsAfter } = options;
  for (let pause = POLL_MICROS_MIN; ; pause = Math.min(2 * pause, POLL_MICROS_MAX)) {
    const left = Math.max(1, untilMicros - clock.monotonicMicros());
    const seen: AgentResult<MessageView> = await agents.message(agent, accepted, { deadlineMicros: left, turnsAfter });
    if (seen.kind === 'ok') {
      const { turns = [], status } = seen.result;
      turnsAfter = turns.at(-1)?.turn ?? turnsAfter;
      if (turns.length > 0) pause = POLL_MICROS_MIN;
      yield seen.result;
      if (status !== 'accepted') return;
    } else if (!seen.error.retriable) throw seen.error.code === 'not-found' ? seen.error : seen.error.asUnsure();
    if (isStopping() || clock.monotonicMicros() + pause >= untilMicros) return;
    await clock.sleep(pause);
  }
}
