/**
 * Who may use the HTTP front: callers with the token. Without a token, only programs on this machine reach it; then the pages of other sites
 * must not use it through a browser on this machine.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { FastifyRequest } from 'fastify';
import { HttpError } from './errors.js';

/** Checks a request. Throws HttpError. `forBrowsers`: also takes the token as the password that browsers ask for. */
export type CheckAccess = (request: FastifyRequest, forBrowsers: boolean) => void;

// Digests have equal lengths, which the comparison in constant time needs.
const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

export function accessControl(token: string | undefined, host: string): CheckAccess {
  if (token === undefined) return (request) => refuseOtherSites(request, host);
  const expected = digest(token);
  return ({ headers }, forBrowsers) => {
    const given = tokenIn(headers.authorization, forBrowsers);
    if (given === undefined) throw new HttpError('unauthorized', 'send the token of this node in the header Authorization: Bearer TOKEN');
    if (!timingSafeEqual(digest(given), expected)) throw new HttpError('unauthorized', 'this is not the token of this node');
  };
}

function tokenIn(header: string | undefined, forBrowsers: boolean): string | undefined {
  const [, scheme = '', given] = /^(\w+) +(\S+)$/.exec(header ?? '') ?? [];
  if (scheme.toLowerCase() === 'bearer') return given;
  if (scheme.toLowerCase() !== 'basic' || !forBrowsers) return undefined;
  const pair = Buffer.from(given ?? '', 'base64').toString('utf8');
  return pair.slice(pair.indexOf(':') + 1);
}

/**
 * Any site can make a browser send requests to this machine. The browser names the site in `Origin`, and a site that let its own name point
 * here has that name in `Host`.
 */
function refuseOtherSites({ headers }: FastifyRequest, ownHost: string): void {
  const { host = '', origin } = headers;
  const name = host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  if (name !== ownHost && !/^(localhost|127(\.\d+){3}|::1)$/.test(name)) {
    throw new HttpError('forbidden', `this node is not ${name}; without a token it serves only its loopback address`);
  }
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`) {
    throw new HttpError('forbidden', `pages of ${origin} may not use this node; without a token it serves only programs on its machine`);
  }
}
