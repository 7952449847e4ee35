/**
 * A driver hangs up on a server that has another replica set name, or cannot prove that it knows the password. Neither is on the wire, so
 * they are read from the client, which runs in this thread: from the connection on its socket, or else from a URL in its environment.
 */
import type net from 'node:net';
import { unescape } from 'node:querystring';
import { handleOf } from '../../node/net/socket-handle.js';
import { ownProcessOf } from '../../node/process/own-process.js';

export interface ClientSettings {
  readonly replicaSet?: string | undefined;
  /** One of them is right. */
  readonly passwords: readonly string[];
}

interface AuthContext {
  readonly options?: { readonly replicaSet?: string };
  readonly credentials?: { readonly password?: string };
}

/** Since version 6.4, the driver pipes its socket into a stream that refers to the connection. */
interface PipedSocket {
  readonly _readableState?: { readonly pipes?: readonly { readonly connection?: { readonly authContext?: AuthContext } }[] };
}

const PASSWORD_IN_URL = /^mongodb:\/\/[^:/@]*:([^@]*)@/;
const SET_IN_URL = /^mongodb:\/\/.*[?&]replicaSet=([^&]+)/i;
const PASSWORD_VARIABLE = /pass|pwd/i;

function inEnvironment(environment: Readonly<Record<string, string | undefined>>): ClientSettings {
  const variables = Object.entries(environment).map(([name, value = '']) => ({ name, value }));
  const inUrls = (pattern: RegExp): readonly string[] =>
    variables.flatMap(({ value }) => pattern.exec(value)?.[1] ?? []).map((part) => unescape(part));
  const alone = variables.filter(({ name }) => PASSWORD_VARIABLE.test(name)).map(({ value }) => value);
  return { replicaSet: inUrls(SET_IN_URL)[0], passwords: [...inUrls(PASSWORD_IN_URL), ...alone] };
}

/** @param socket the server's end of a connection, after the first message */
export function settingsOf(socket: net.Socket): ClientSettings {
  const client = handleOf(socket)?.peer;
  if (client === undefined) return { passwords: [] };
  const context = (client.socket as PipedSocket | undefined)?._readableState?.pipes?.[0]?.connection?.authContext;
  if (context === undefined) return inEnvironment(ownProcessOf(client.process)?.object.env ?? {});
  const password = context.credentials?.password;
  return { replicaSet: context.options?.replicaSet, passwords: password === undefined ? [] : [password] };
}
