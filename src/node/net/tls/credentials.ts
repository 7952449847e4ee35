/** The certificates that the options of a TLS client or server name: its own, and those that it trusts. */
import crypto, { X509Certificate } from 'node:crypto';
import type tls from 'node:tls';
import { Attached } from '../../../core/attached.js';
import { versionsOf } from './versions.js';

export interface Credentials {
  /** Its own certificate in PEM, and then the issuers that it presents. Empty if it has none. */
  readonly chain: readonly string[];
  /** In PEM. Undefined for the authorities that Node trusts by default. */
  readonly trusted: readonly string[] | undefined;
  /** Trusted besides those: the authorities of a PKCS #12 bundle. */
  readonly alsoTrusted: readonly string[];
  readonly allowsPartialChain: boolean;
  readonly versions: readonly string[];
  /** Why no certificate can be checked with these options, as the name of an API. */
  readonly unsupported?: string;
}

const PEM = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^]+?-----END [A-Z0-9 ]+-----/g;
const PARSED_MAX = 1_000;

const parsed = new Map<string, X509Certificate>();

export function certificateOf(pem: string): X509Certificate {
  if (parsed.size >= PARSED_MAX) parsed.clear();
  return parsed.getOrInsertComputed(pem, () => new X509Certificate(pem));
}

const listOf = <T>(given: T | readonly T[] | null | undefined): readonly T[] => [given ?? []].flat() as T[];

export const pemsIn = (given: unknown): readonly string[] =>
  listOf(given).flatMap(
    (one) =>
      Buffer.from(one as string)
        .toString('latin1')
        .match(PEM) ?? [],
  );

interface Bundle {
  readonly certificate: X509Certificate | null;
  readonly additionalCertificates: readonly X509Certificate[];
}

/** Node 26.0 lacks it. */
const parseBundle = Reflect.get(crypto, 'parsePKCS12') as ((bytes: unknown, options: object) => Bundle) | undefined;

function bundleOf({ pfx, passphrase }: tls.SecureContextOptions): Bundle | undefined {
  const [first] = listOf<unknown>(pfx);
  if (first === undefined) return undefined;
  const given = (ArrayBuffer.isView(first) ? { buf: first } : first) as tls.PxfObject;
  return parseBundle?.(given.buf, { passphrase: given.passphrase ?? passphrase });
}

export function credentialsOf(options: tls.SecureContextOptions): Credentials {
  const bundle = bundleOf(options);
  const alsoTrusted = bundle?.additionalCertificates.map(String) ?? [];
  const own = bundle?.certificate ? [String(bundle.certificate), ...alsoTrusted] : pemsIn(options.key && listOf(options.cert)[0]);
  const credentials = {
    chain: own,
    trusted: options.ca ? pemsIn(options.ca) : undefined,
    alsoTrusted,
    allowsPartialChain: options.allowPartialTrustChain === true,
    versions: versionsOf(options),
  };
  if (listOf(options.crl).length > 0) return { ...credentials, unsupported: "the TLS option 'crl'" };
  return options.pfx && bundle === undefined ? { ...credentials, unsupported: "the TLS option 'pfx'" } : credentials;
}

const optionsOfContexts = new Attached<object, tls.SecureContextOptions>();

/** Node's context does not show what it was made of. */
export function noteContext<T extends object>(context: T, options: unknown): T {
  optionsOfContexts.set(context, { ...(options as tls.SecureContextOptions | undefined) });
  return context;
}

export function credentialsOfContext(context: tls.SecureContext): Credentials {
  const options = optionsOfContexts.get(context);
  if (options !== undefined) return credentialsOf(options);
  const own = (context.context as { getCertificate(): Buffer | null | undefined } | undefined)?.getCertificate();
  const chain = own ? [String(new X509Certificate(own))] : [];
  return { ...credentialsOf({}), chain, trusted: [], unsupported: 'the TLS context from before the run' };
}
