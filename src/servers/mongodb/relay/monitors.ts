/** The connections on which a driver waits for a change of the server. Each gets a hello whenever its time is over. */
import type { Moment, Reply } from '../../lockstep/relay.js';
import { replyMessage, type Request, streamedMessage } from '../messages.js';
import type { Handshake } from './handshake.js';

interface Monitor {
  readonly session: number;
  readonly request: Request;
  readonly handshake: Handshake;
}

const timerOf = (session: number): string => `monitor ${session}`;

export const awaitsChange = ({ command }: Request): boolean => 'topologyVersion' in command && 'maxAwaitTimeMS' in command;

export class Monitors {
  /** By the names of their timers. */
  readonly #open = new Map<string, Monitor>();

  get timers(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#open].map(([timer, { request }]) => [timer, Number(request.command['maxAwaitTimeMS'])]));
  }

  /** The empty reply lets the host notice when the client closes the connection. */
  add(monitor: Monitor): Reply {
    this.#open.set(timerOf(monitor.session), monitor);
    return { session: monitor.session, bytes: '' };
  }

  remove(session: number): void {
    this.#open.delete(timerOf(session));
  }

  clear(): void {
    this.#open.clear();
  }

  /** Undefined if the timer is not that of a monitor. */
  expire(timer: string, moment: Moment): Reply | undefined {
    const monitor = this.#open.get(timer);
    if (monitor === undefined) return undefined;
    const { session, request, handshake } = monitor;
    if (!request.allowsStream) this.#open.delete(timer);
    const hello = handshake.hello(request.command, moment);
    return { session, bytes: (request.allowsStream ? streamedMessage : replyMessage)(request, hello).toString('latin1') };
  }
}
