/**
 * Who a node is on an encrypted connection: its certificate, which names it, and the authority that all certificates of the cluster come
 * from. Both sides of a connection verify each other.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { type NodeId, PortError } from '../core/ports.js';
import { readText } from '../text/text-file.js';
import { messageOf } from '../core/values.js';

/** Files in PEM format. */
export interface TlsFiles {
  /** Certificate of this node or client. Its common name or a DNS name is the name of the node; for clients it is `client`. */
  readonly certificate: string;
  /** Private key of the certificate. */
  readonly key: string;
  /** Certificate of the authority. */
  readonly authority: string;
}

/** What a TLS socket needs. */
export interface NodeIdentity {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** A file that cannot be used. The message names the field. */
export class TlsFileError extends PortError {
  constructor(
    readonly field: keyof TlsFiles,
    readonly problem: string,
  ) {
    super('invalid-argument', `tls.${field}: ${problem}`);
  }
}

/** The name in the certificates of programs that only call nodes. */
export const CLIENT_NAME = 'client';

/** Reads and checks the files. Errors: TlsFileError. */
export async function readIdentity(files: TlsFiles, name: NodeId): Promise<NodeIdentity> {
  // One after the other, so that of several files that cannot be used the same one is always named.
  const { cert, key, names } = await readCertificate(files);
  const ca = await readAuthority(files.authority);
  if (!names.includes(name)) refuse('certificate', `is for ${names.join(', ') || 'no name'}, and must be for ${name}`);
  return { cert, key, ca };
}

/** A certificate with its key, and the names that it is for. Errors: TlsFileError. */
export async function readCertificate(
  files: Pick<TlsFiles, 'certificate' | 'key'>,
): Promise<Pick<NodeIdentity, 'cert' | 'key'> & { readonly names: readonly string[] }> {
  const cert = await textOf('certificate', files.certificate);
  const key = await textOf('key', files.key);
  const own = parse('certificate', () => new X509Certificate(cert));
  const isPair = own.checkPrivateKey(parse('key', () => createPrivateKey(key)));
  if (!isPair) refuse('key', 'is not the key of the certificate');
  if (Date.parse(own.validTo) < Date.now()) refuse('certificate', `has expired on ${own.validTo}`);
  return { cert, key, names: namesIn(own) };
}

/** Errors: TlsFileError. */
export async function readAuthority(file: string): Promise<string> {
  const ca = await textOf('authority', file);
  parse('authority', () => new X509Certificate(ca));
  return ca;
}

function textOf(field: keyof TlsFiles, file: string): Promise<string> {
  // Node's own `tls` takes contents. The error of reading such a path would print a private key.
  if (/-----BEGIN [A-Z]/.test(file)) refuse(field, 'must be given by its path, not by its contents');
  return readText(file).catch((error: unknown) => refuse(field, `cannot be read: ${messageOf(error)}`));
}

/** The names that the certificate of the other side has. */
export const peerNames = (socket: TLSSocket): readonly string[] => {
  const certificate = socket.getPeerX509Certificate();
  return certificate === undefined ? [] : namesIn(certificate);
};

function namesIn({ subject, subjectAltName }: X509Certificate): readonly string[] {
  const common = /^CN=(.*)$/m.exec(subject)?.[1];
  const others = (subjectAltName ?? '').split(', ').flatMap((name) => (name.startsWith('DNS:') ? [name.slice('DNS:'.length)] : []));
  return [...new Set(common === undefined ? others : [common, ...others])];
}

function parse<T>(field: keyof TlsFiles, read: () => T): T {
  try {
    return read();
  } catch (error) {
    return refuse(field, `is not in PEM format: ${messageOf(error)}`);
  }
}

function refuse(field: keyof TlsFiles, problem: string): never {
  throw new TlsFileError(field, `the file ${problem}`);
}
