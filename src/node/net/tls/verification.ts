/**
 * Checks a chain of certificates as OpenSSL does, with its errors: issuers, signatures, purposes and expiry. OpenSSL's own check reads the
 * real clock. Constraints on names and on the length of a path are not checked.
 */
import type { X509Certificate } from 'node:crypto';
import tls from 'node:tls';
import { certificateOf, type Credentials } from './credentials.js';

const MESSAGES = {
  CERT_HAS_EXPIRED: 'certificate has expired',
  CERT_SIGNATURE_FAILURE: 'certificate signature failure',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'self-signed certificate',
  INVALID_PURPOSE: 'unsuitable certificate purpose',
  SELF_SIGNED_CERT_IN_CHAIN: 'self-signed certificate in certificate chain',
  UNABLE_TO_GET_ISSUER_CERT: 'unable to get issuer certificate',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'unable to get local issuer certificate',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'unable to verify the first certificate',
} as const;

type Problem = keyof typeof MESSAGES;

/** The object identifiers of extended key usage. */
const PURPOSES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const;
/** In DER, near the start. A certificate of version 1 has no such field, and cannot say that it is an authority. */
const VERSION_3 = Buffer.from('a003020102', 'hex');
const HEADER_BYTES = 13;

export interface Verification {
  /** From the peer's certificate to the last issuer that is known. */
  readonly chain: readonly X509Certificate[];
  readonly error: (Error & { readonly code: string }) | undefined;
}

const isSelfIssued = (one: X509Certificate): boolean => one.subject === one.issuer && one.verify(one.publicKey);

function issuerOf(one: X509Certificate, candidates: readonly X509Certificate[]): X509Certificate | undefined {
  const named = candidates.filter((other) => one.checkIssued(other));
  return named.find((other) => one.verify(other.publicKey)) ?? named[0];
}

function chainOf(presented: readonly X509Certificate[], trusted: readonly X509Certificate[]): readonly X509Certificate[] {
  const chain = presented.slice(0, 1);
  for (const last of chain) {
    const issuer = isSelfIssued(last) ? undefined : (issuerOf(last, trusted) ?? issuerOf(last, presented));
    if (issuer !== undefined && !chain.includes(issuer)) chain.push(issuer);
  }
  return chain;
}

function distrust(chain: readonly X509Certificate[], trusted: readonly X509Certificate[], allowsPartial: boolean): Problem | undefined {
  const isTrusted = (one: X509Certificate): boolean => trusted.some(({ raw }) => raw.equals(one.raw));
  const top = chain.at(-1) as X509Certificate; // the peer has presented one
  if (allowsPartial && chain.some(isTrusted)) return undefined;
  if (isSelfIssued(top)) {
    if (isTrusted(top)) return undefined;
    return chain.length === 1 ? 'DEPTH_ZERO_SELF_SIGNED_CERT' : 'SELF_SIGNED_CERT_IN_CHAIN';
  }
  if (chain.length === 1) return 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
  return isTrusted(top) ? 'UNABLE_TO_GET_ISSUER_CERT' : 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY';
}

const mayIssue = (one: X509Certificate): boolean => one.ca || (isSelfIssued(one) && !one.raw.subarray(0, HEADER_BYTES).includes(VERSION_3));

function flaw(chain: readonly X509Certificate[], peer: keyof typeof PURPOSES): Problem | undefined {
  // The calendar of a run begins on a fixed day, and a test may have made its certificates after it.
  const now = Math.max(Date.now(), ...chain.map(({ validFromDate }) => validFromDate.getTime()));
  if (chain.some(({ validToDate }) => validToDate.getTime() < now)) return 'CERT_HAS_EXPIRED';
  if (chain.slice(1).some((issuer, at) => chain[at]?.verify(issuer.publicKey) !== true)) return 'CERT_SIGNATURE_FAILURE';
  const suits = (one: X509Certificate, at: number): boolean =>
    (one.keyUsage?.includes(PURPOSES[peer]) ?? true) && (at === 0 || mayIssue(one));
  return chain.every(suits) ? undefined : 'INVALID_PURPOSE';
}

let publicRoots: readonly X509Certificate[] | undefined;

function trustedBy({ trusted, alsoTrusted }: Credentials): readonly X509Certificate[] {
  const named = trusted?.map(certificateOf) ?? (publicRoots ??= tls.rootCertificates.map(certificateOf));
  return [...alsoTrusted.map(certificateOf), ...named];
}

/** What an end sends. OpenSSL adds the issuers that it knows to a certificate that comes without any. */
export function presentedBy({ chain, trusted = [] }: Credentials): readonly string[] {
  return chain.length === 1 ? chainOf(chain.map(certificateOf), trusted.map(certificateOf)).map(String) : chain;
}

/** Call it as the process, whose clock it reads. @param presented by the peer, at least one */
export function verify(presented: readonly string[], own: Credentials, peer: keyof typeof PURPOSES): Verification {
  const trusted = trustedBy(own);
  const chain = chainOf(presented.map(certificateOf), trusted);
  // OpenSSL goes on after a problem, and Node reports the last one.
  const code = flaw(chain, peer) ?? distrust(chain, trusted, own.allowsPartialChain);
  return { chain, error: code && Object.assign(new Error(MESSAGES[code]), { code }) };
}

/** The methods of a `TLSSocket` that show certificates. */
export function certificateMethods(own: readonly string[], peers: readonly X509Certificate[]): object {
  const ownCertificate = (): X509Certificate | undefined => own.slice(0, 1).map(certificateOf)[0];
  return {
    getCertificate: () => ownCertificate()?.toLegacyObject() ?? {},
    getX509Certificate: ownCertificate,
    getPeerX509Certificate: () => peers[0],
    getPeerCertificate(isDetailed = false): object {
      const shown = peers.slice(0, isDetailed ? undefined : 1).map((one) => one.toLegacyObject());
      for (const [at, one] of isDetailed ? peers.entries() : []) {
        const issuerCertificate = shown[isSelfIssued(one) ? at : at + 1];
        if (issuerCertificate !== undefined) Object.assign(shown[at] as object, { issuerCertificate });
      }
      return shown[0] ?? {};
    },
  };
}
