/** Checks and opens the HTTP front of a node, if its configuration has one. Its packages are loaded only then. */
import { withOptionalPackages } from '../../../core/optional-package.js';
import type { Credentials } from '../../../real/certificate-watch.js';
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
export type OpenHttpFront = (platform: Pick<RealPlatform, 'node' | 'clock' | 'tracer'>, waitingBytesMax: number) => Promise<HttpFront>;

/**
 * Reads the token and the certificate and loads the packages, before the node opens anything. `file` is the configuration in errors. Undefined without a front.
 * Errors: ConfigError, UsageError when a package is missing.
 */
export async function prepareHttpFront(file: string, { http: settings }: NodeConfig): Promise<OpenHttpFront | undefined> {
  if (settings === undefined) return undefined;
  const token = await readSecret(file, { setting: 'http.token', file: settings.tokenFile, variable: settings.tokenFromEnvironment });
  const { tls: files } = settings;
  const tls = files && { loaded: await readTls(file, files), read: () => readTls(file, files) };
  const { HttpFront: Front } = await withOptionalPackages('the HTTP gateway', () => import('./front.js'));
  return async ({ node, clock, tracer }, waitingBytesMax) => {
    const front = new Front({ node, settings, token, tls, waitingBytesMax, clock, tracer });
    await front.open();
    return front;
  };
}

/** Throws ConfigError. */
async function readTls(file: string, tls: NonNullable<HttpSettings['tls']>): Promise<Credentials> {
  try {
    const { cert, key } = await readCertificate(tls);
    return tls.authority === undefined ? { cert, key } : { cert, key, ca: await readAuthority(tls.authority) };
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw new ConfigError(file, [{ field: `http.tls.${error.field}`, problem: error.problem }]);
  }
}
