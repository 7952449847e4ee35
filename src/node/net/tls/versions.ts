/** The versions of TLS that the options of a client or server allow. */
import tls from 'node:tls';

const NEWEST = 'TLSv1.3';
/** In the order of their names. */
const VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', NEWEST];

export function versionsOf({ minVersion, maxVersion, secureProtocol, ciphers }: tls.SecureContextOptions): readonly string[] {
  const only = /^TLSv1(?:_\d)?/.exec(secureProtocol ?? '')?.[0].replace('_', '.');
  const min = only ?? minVersion ?? tls.DEFAULT_MIN_VERSION;
  const max = only ?? maxVersion ?? tls.DEFAULT_MAX_VERSION;
  // OpenSSL's default level of security rules out the older ones.
  const oldest = ciphers?.includes('@SECLEVEL=0') === true ? 'TLSv1' : 'TLSv1.2';
  return VERSIONS.filter((version) => version >= min && version >= oldest && version <= max);
}

export const versionMethods = (version = NEWEST): object => ({ getProtocol: () => version });
