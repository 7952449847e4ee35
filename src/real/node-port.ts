/** Who can reach the ports of a node. `doctor` uses this too, so it loads no package. */

/** Whether only programs on this machine can reach the address. */
export const isLoopback = (host: string): boolean => /^(127(\.\d{1,3}){3}|::1|localhost)$/.test(host);

/** The settings of a node that make peers and clients authenticate, or waive that. */
interface Protection {
  readonly tls?: unknown;
  readonly secretFile?: unknown;
  readonly secretFromEnvironment?: unknown;
  readonly allowsUnauthenticated?: unknown;
}

export const isPortOpen = ({ tls, secretFile, secretFromEnvironment, allowsUnauthenticated }: Protection): boolean =>
  (tls ?? secretFile ?? secretFromEnvironment) === undefined && allowsUnauthenticated !== true;

export const PORT_REMEDY =
  'set secretFile, secretFromEnvironment or tls on all nodes. If you trust all that can connect, set allowsUnauthenticated to true';

/** Why a node must not listen at `host`; undefined when it may. */
export function openPortProblem(host: string, protection: Protection): string | undefined {
  if (isLoopback(host) || !isPortOpen(protection)) return undefined;
  return `the node would listen at ${host} without authentication, so anybody who reaches its port could call actors and run sandbox commands; ${PORT_REMEDY}`;
}
