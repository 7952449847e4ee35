/**
 * The messages of each agent, as its commits record them: when each was accepted, and how it ended. Between the start and the end of a commit
 * nobody knows whether clients can see it already.
 */
import type { TraceEvent } from '../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../src/kelpie/events/kelpie-events.js';
import { localKey } from './event-keys.js';

type Bodies = Extract<EventBody, { readonly type: 'message.accept' | 'message.end' }>;

export interface MessageRecord {
  readonly body: Bodies;
  /** Index of the event by which its commit began. */
  readonly since: number;
  /** Index of the event by which it was certainly committed. */
  certainSince: number;
}

export const AGENT_MESSAGE_TYPES = [
  'invoke.start',
  'message.accept',
  'message.end',
  'commit.start',
  'commit.done',
  'commit.resolved',
  'commit.conflict',
  'commit.fenced',
] as const satisfies readonly EventBody['type'][];

export class AgentMessages {
  /** What each running invocation has recorded so far. */
  readonly #running = new Map<string, Bodies[]>();
  readonly #commits = new Map<string, readonly MessageRecord[]>();
  readonly #records = new Map<string, Set<MessageRecord>>();

  observe(event: TraceEvent): void {
    const body = bodyOf(event);
    switch (body.type) {
      case 'invoke.start':
        if (this.#running.size > 0) this.#running.delete(localKey(event, body.actor, body.request));
        return;
      case 'message.accept':
      case 'message.end':
        this.#running.getOrInsertComputed(localKey(event, body.actor, body.request ?? ''), () => []).push(body);
        return;
      case 'commit.start': {
        if (this.#running.size === 0) return;
        const invocation = localKey(event, body.actor, body.request ?? '');
        const bodies = this.#running.get(invocation);
        if (bodies === undefined) return;
        this.#running.delete(invocation);
        const records = bodies.map((one): MessageRecord => ({ body: one, since: event.index, certainSince: Number.POSITIVE_INFINITY }));
        this.#commits.set(`${body.actor} ${body.commit}`, records);
        const known = this.#records.getOrInsertComputed(body.actor, () => new Set<MessageRecord>());
        for (const record of records) known.add(record);
        return;
      }
      case 'commit.done':
      case 'commit.resolved':
      case 'commit.conflict':
      case 'commit.fenced': {
        const records = this.#commits.get(`${body.actor} ${body.commit}`);
        if (records === undefined) return;
        const applied = body.type === 'commit.done' || (body.type === 'commit.resolved' && body.applied);
        for (const record of records) {
          if (applied) record.certainSince = Math.min(record.certainSince, event.index);
          else this.#records.get(body.actor)?.delete(record);
        }
        return;
      }
      default:
        return;
    }
  }

  /** What commits have recorded for an agent, unless they were refused. */
  of(agent: string): Iterable<MessageRecord> {
    return this.#records.get(`agents:${agent}`) ?? [];
  }
}
