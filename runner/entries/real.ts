/** `kelpie-dst/real`: the ports on a real machine, so that a program which was simulated runs in production unchanged. */
import type { DestinationStream } from 'pino';
import { withOptionalPackages } from '../../src/core/optional-package.js';
import { hostContext } from '../../src/simulation-api/host-context.js';
import type { HostContext } from '../../src/simulation-api/sim.js';
import { checkNodeConfig, type NodeConfig, type NodeSettings } from '../../src/real/node-config.js';
import type { RealPlatform } from '../../src/real/platform.js';

export type { NodeConfig, NodeSettings, RealPlatform };

/** The platform and requests between hosts, as `sim.host` passes them to a function. */
export type RealHost = HostContext & Pick<RealPlatform, 'stopped' | 'close'>;

/**
 * Opens the platform of this machine: TCP, files, and the configured database. Close it when the program ends. Rejects with ConfigError for
 * wrong settings.
 * @example
 * const settings = {
 *   node: 'n1',
 *   listen: { host: '127.0.0.1', port: 7000 },
 *   dataDirectory: './data',
 *   database: { kind: 'embedded', directory: './store' },
 * } as const;
 * const real = await realPlatform(settings);
 * await real.close();
 */
export async function realPlatform(settings: NodeSettings, logs?: DestinationStream): Promise<RealPlatform> {
  const { realPlatform: open } = await withOptionalPackages('a real node', () => import('../../src/real/platform.js'));
  return open(checkNodeConfig('settings', settings), { logs });
}

/**
 * Opens the platform for a function written for `sim.host`. `peers` in the settings has the addresses of the other hosts.
 * @example
 * const settings = {
 *   node: 'n1',
 *   listen: { host: '127.0.0.1', port: 7000 },
 *   dataDirectory: './data',
 *   database: { kind: 'embedded', directory: './store' },
 * } as const;
 * (await realHost(settings)).handle(() => 'done');
 */
export async function realHost(settings: NodeSettings, logs?: DestinationStream): Promise<RealHost> {
  const platform = await realPlatform(settings, logs);
  const names = [settings.node, ...Object.keys(settings.peers ?? {})];
  return { ...hostContext(platform, () => names).context, stopped: platform.stopped, close: () => platform.close() };
}
