/** Messages between members. Every field from the network is checked. The field `life` is the stored name of a node's incarnation. */
import type { NodeId } from '../../core/ports.js';
import { NODES_MAX } from '../settings/limits.js';

export const HEARTBEAT = 'heartbeat';
export const HEARTBEAT_ACK = 'heartbeat-ack';
export const JOIN = 'join';
export const LEAVE = 'leave';

/** A member that the sender reports as gone. */
export interface GoneMember {
  readonly node: NodeId;
  readonly life: number;
}

export interface Heartbeat {
  readonly sequence: number;
  readonly life: number;
  /** Version of the sender's view. */
  readonly version: number;
  readonly gone: readonly GoneMember[];
}

export interface HeartbeatAck {
  readonly sequence: number;
  /** Incarnation of the member that answers. */
  readonly life: number;
  readonly version: number;
  /** Incarnation that sent the heartbeat. */
  readonly to: number;
}

type Fields = Readonly<Record<string, unknown>>;

const fieldsOf = (body: unknown): Fields => (typeof body === 'object' && body !== null ? (body as Fields) : {});
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** Undefined for a malformed message. */
export function decodeHeartbeat(body: unknown): Heartbeat | undefined {
  const { sequence, life, version, gone } = fieldsOf(body);
  if (!isCount(sequence) || !isCount(life) || !isCount(version) || !Array.isArray(gone) || gone.length > NODES_MAX) return undefined;
  const members: GoneMember[] = [];
  for (const item of gone) {
    const { node, life: goneLife } = fieldsOf(item);
    if (typeof node !== 'string' || !isCount(goneLife)) return undefined;
    members.push({ node, life: goneLife });
  }
  return { sequence, life, version, gone: members };
}

/** Undefined for a malformed message. */
export function decodeAck(body: unknown): HeartbeatAck | undefined {
  const { sequence, life, version, to } = fieldsOf(body);
  return isCount(sequence) && isCount(life) && isCount(version) && isCount(to) ? { sequence, life, version, to } : undefined;
}

/** Incarnation of the node that asks for admission; undefined for a malformed message. */
export function decodeJoin(body: unknown): number | undefined {
  const { life } = fieldsOf(body);
  return isCount(life) ? life : undefined;
}

export const wasAccepted = (body: unknown): boolean => fieldsOf(body).accepted === true;
