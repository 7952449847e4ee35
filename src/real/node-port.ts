/** Whether the port of a node is open to other machines. `doctor` uses this too, so it loads no package. */

/** Whether only programs on this machine can reach the address. */
export const isLoopback = (host: string): boolean => /^(127(\.\d{1,3}){3}|::1|localhost)$/.test(host);

/** The settings of a node that make peers and clients authenticate. */
interface Protection {
  readonly tls?: unknown;
  readonly secretFile?: unknown;
  readonly secretFromEnvironment?: unknown;
}

/** The warning for a node that listens at `host`; undefined when its port is protected or on loopback. */
export function openPortWarning(host: string, { tls, secretFile, secretFromEnvironment }: Protection): string | undefined {
  if (isLoopback(host) || (tls ?? secretFile ?? secretFromEnvironment) !== undefined) return undefined;
  return `the node listens at ${host} without authentication, so anybody who reaches its port can call actors and run sandbox commands; set secretFile, secretFromEnvironment or tls on all nodes, or listen at 127.0.0.1`;
}
