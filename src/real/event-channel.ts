/** A node publishes each of its events here, at any log level. Without a subscriber, that costs nothing. */
import { type Channel, channel } from 'node:diagnostics_channel';
import type { NodeId, ProgramEvent } from '../core/ports.js';

export interface PublishedEvent {
  readonly node: NodeId;
  readonly event: ProgramEvent;
  readonly error: string | undefined;
}

export const eventChannel: Channel = channel('kelpie:event');
