/** The authorities that a simulated process trusts by default. Its machine has no store of its own. */
import tls from 'node:tls';
import { Attached } from '../../../core/attached.js';
import type { RunningProcess } from '../../../core/environment.js';
import { wrongType, wrongValue } from '../../fs/errors.js';
import type { SocketHost } from '../socket-handle.js';
import { type Credentials, pemsIn } from './credentials.js';

export type Env = Readonly<Record<string, string | undefined>>;

const chosen = new Attached<RunningProcess, readonly string[]>();

function extraOf({ files }: SocketHost, env: Env): readonly string[] {
  const path = env['NODE_EXTRA_CA_CERTS'];
  return path !== undefined && files.existsSync(path) ? pemsIn(files.readFileSync(path)) : [];
}

/** Adds the defaults that the program has changed to credentials that name no authority. */
export function withDefaults(host: SocketHost, named: Credentials, env: Env): Credentials {
  if (named.trusted !== undefined) return named;
  const trusted = chosen.get(host.process);
  return trusted === undefined ? { ...named, alsoTrusted: [...named.alsoTrusted, ...extraOf(host, env)] } : { ...named, trusted };
}

export function setDefaultCACertificates({ process }: SocketHost, certificates: unknown): void {
  if (!Array.isArray(certificates)) throw wrongType('certs', 'an instance of Array', certificates);
  chosen.set(process, [...new Set(pemsIn(certificates))]);
}

export function getCACertificates(host: SocketHost, type: unknown = 'default', env: Env = {}): readonly string[] {
  switch (type) {
    case 'default':
      return chosen.get(host.process) ?? [...tls.rootCertificates, ...extraOf(host, env)];
    case 'bundled':
      return tls.rootCertificates;
    case 'extra':
      return extraOf(host, env);
    case 'system':
      return [];
    default:
      throw wrongValue('type', type);
  }
}
