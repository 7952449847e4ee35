/** A simulated service outside of the system under test. */
import type { Micros, Random, ServiceRequest, ServiceResponse } from './ports.js';

/** The part of a request that a peer gets. */
export type PeerRequest = Pick<ServiceRequest, 'operation' | 'body'> & Required<Pick<ServiceRequest, 'headers'>>;

/** A peer outside of the cluster. Its answers depend only on the request, its own state and the random stream. */
export interface Peer {
  handle(request: PeerRequest, random: Random): ServiceResponse;
  /** Time between the arrival of a request and the effect. */
  latencyMicros(random: Random): Micros;
}
