/** The credentials that this thread has seen. Only output depends on them: a run and its trace hash never do. */
import { isExactAt } from './exact-text.js';
import { credentialsIn } from './named-values.js';
import { type Mask, SecretFinder } from './secret-finder.js';

export const MASK = '***';

/** For text that people read. */
export const shownMask: Mask = (found, text, at) => (isExactAt(found, text, at) ? found : MASK);

/** Only runs that generate tokens reach it. Real credentials are the same in every run, so they come first. */
const SECRETS_MAX = 5_000;

export interface Secret {
  readonly value: string;
  /** The ignored file that has it, relative to the project. */
  readonly file?: string | undefined;
}

/** Runs see secrets in worker threads, and the main thread writes the reports. */
export interface SecretExchange {
  send?(secret: Secret): void;
  /** What other threads have sent since the last call. */
  receive?(): Iterable<Secret>;
}

const known = new Set<string>();
/** These have a bound for each file, so that a data set leaves room for credentials. */
const filesByValue = new Map<string, string>();
/** Indexed at the next output, so that runs do not pay for it. */
const unindexed: string[] = [];
const finder = new SecretFinder();
let exchange: SecretExchange = {};

export function exchangeSecrets(through: SecretExchange): void {
  exchange = through;
}

export function addSecret(value: string, file?: string): void {
  if (filesByValue.has(value) || (file === undefined && (known.has(value) || known.size >= SECRETS_MAX))) return;
  if (file === undefined) known.add(value);
  else filesByValue.set(value, file);
  unindexed.push(value);
  exchange.send?.({ value, file });
}

function receiveSecrets(): void {
  for (const { value, file } of exchange.receive?.() ?? []) addSecret(value, file);
}

/** The values of ignored files, each with its file. */
export function secretsOfFiles(): ReadonlyMap<string, string> {
  receiveSecrets();
  return filesByValue;
}

/** Remembers the credentials in a variable, a header or a field, if it has any. */
export function noteSecrets(name: string, value: unknown): void {
  if (typeof value === 'string') for (const secret of credentialsIn(name, value)) addSecret(secret);
}

export function withoutSecrets(text: string, mask: Mask = shownMask): string {
  receiveSecrets();
  for (const secret of unindexed.splice(0)) finder.add(secret);
  return finder.replace(text, mask);
}
