/** What hosts tell the audit of a workload, which finds runs that would pass although their work was not done. None of it is in the trace. */
import type { NodeId } from './ports.js';

export interface OutgoingRequest {
  /** The name or address of the server. */
  readonly to: string;
  /** `connection`: an attempt to reach the server, or bytes of an unknown protocol, where any reply counts as success. */
  readonly level: 'request' | 'connection';
  /** False if the program has cancelled it, or reads no reply. */
  readonly isAwaited?: () => boolean;
}

/** `connected`: the server has accepted a connection, so earlier attempts only came too soon. `withdrawn` says nothing about the server. */
export type RequestOutcome = 'served' | 'failed' | 'connected' | 'withdrawn';

/** Only the first call counts. */
export type SettleRequest = (outcome: RequestOutcome) => void;

/** The entries of one process. */
export interface WorkLog {
  requests(request: OutgoingRequest): SettleRequest;
  /** It handles requests without listening on a port. */
  serves(): void;
}

/** How far a host has come. */
export interface HostProgress {
  readonly steps: number;
  readonly assertions: number;
}

/** Work that the simulation has begun and not awaited. Its hosts keep running after the end. */
export interface Unawaited {
  /** The hosts whose function has returned before its requests or timers. Their processes keep running too. */
  readonly returned: readonly NodeId[];
}

/** What the audit found in the run without faults. */
export interface AuditBaseline {
  /** Ids of the gaps in its workload. */
  readonly gaps: readonly string[];
  /** The hosts that finished. */
  readonly clients: ReadonlyMap<NodeId, HostProgress>;
  /** Present if an assertion fails when that work continues. It then does so in every run, so that seeds show and repeat the failure. */
  readonly continues?: Unawaited;
}

export const NO_BASELINE: AuditBaseline = { gaps: [], clients: new Map() };

/** What the run without faults hands on. */
export interface Learned {
  readonly baseline: AuditBaseline;
  readonly unawaited?: Unawaited;
}
