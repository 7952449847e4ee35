/** Checks and opens the HTTP front of a node, if its configuration has one. Its packages are loaded only then. */
import type { ServerOptions } from 'node:https';
import { withOptionalPackages } from '../../../core/optional-package.js';
import type { HttpSettings } from '../../../real/http-settings.js';
import { ConfigError, type NodeConfig } from '../../../real/node-config.js';
import { readAuthority, readCertificate, TlsFileError } from '../../../real/node-identity.js';
import type { RealPlatform } from '../../../real/platform.js';
import { readSecret } from '../../../real/read-secret.js';
import type { HttpFront } from './front.js';

/**
 * Opens the front, which answers that the node is starting until the node starts it as one of its services. Errors: PortError when the
 * address cannot be used.
 */
export type OpenHttpFront = (platform: Pick<RealPlatform, 'node' | 'clock' | 'tracer'>) => Promise<HttpFront>;

/**
 * Reads the token and the certificate and loads the packages, before the node opens anything. `file` is the configuration in errors. Undefined without a front.
 * Errors: ConfigError, UsageError when a package is missing.
 */
export async function prepareHttpFront(file: string, { http: settings }: NodeConfig): Promise<OpenHttpFront | undefined> {
  if (settings === undefined) return undefined;
  const token = await readSecret(file, { setting: 'http.token', file: settings.tokenFile, variable: settings.tokenFromEnvironment });
  const https = await readTls(file, settings);
  const { HttpFront: Front } = await withOptionalPackages('the HTTP gateway', () => import('./front.js'));
  return async ({ node, clock, tracer }) => {
    const front = new Front({ node, settings, token, https, clock, tracer });
    await front.open();
    return front;
  };
}

/** Undefined for a front that does not encrypt its connections. Throws ConfigError. */
async function readTls(file: string, { tls }: HttpSettings): Promise<ServerOptions | undefined> {
  if (tls === undefined) return undefined;
  try {
    const { cert, key } = await readCertificate(tls);
    return tls.authority === undefined ? { cert, key } : { cert, key, ca: await readAuthority(tls.authority), requestCert: true };
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw new ConfigError(file, [{ field: `http.tls.${error.field}`, problem: error.problem }]);
  }
}
