/** The complete HTTP requests and mails among the bytes of a connection. */
import { type HttpMessage, httpMessagesIn } from '../../../wire/http.js';
import { decoded } from '../../bodies.js';
import { callSource, structured } from '../../sources.js';
import { type Mail, mailsIn } from './mail.js';
import { SMTP } from './protocol.js';

export interface Conversation {
  readonly peer: string;
  readonly sent: Uint8Array[];
  readonly received: Uint8Array[];
  /** How many of its calls precede the trial. */
  earlier: number;
}

export interface Call {
  readonly peer: string;
  readonly method: string;
  readonly path: string;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  /** The body of its response, if one has come. */
  readonly reply?: string | undefined;
  readonly status?: number | undefined;
}

/** Providers take a key as a header, under a name of their own, or as a field of the body. */
export const IDEMPOTENCY_FIELD = /idempoten(?:cy|ce)[_-]?(?:key|token)$|^paypal-request-id$/i;

export const sourceOfCall = ({ method, peer, path }: Call): string => callSource(method, peer, path);

export const contentOfCall = ({ body, headers }: Call): unknown => structured(body, headers.get('content-type'));

/** The credential that a call presents, without its scheme, such as `Bearer`. */
export function credentialsOf({ headers }: Call): readonly string[] {
  const presented = headers.get('authorization');
  return presented === undefined ? [] : [presented.replace(/^\S+ /, '')];
}

const textOf = ({ body, headers }: HttpMessage): string => decoded(body, headers.get('content-encoding'));

/** The Message-ID of a mail serves as its idempotency key. */
function mailCall(peer: string, { messageId, ...content }: Mail): Call {
  return { peer, method: SMTP, path: '', headers: new Map([['idempotency-key', messageId]]), body: JSON.stringify(content) };
}

export function callsIn({ peer, sent, received }: Conversation): readonly Call[] {
  const bytes = Buffer.concat(sent);
  const requests = httpMessagesIn(bytes, 'REQUEST').filter(({ isComplete }) => isComplete);
  const responses = httpMessagesIn(Buffer.concat(received), 'RESPONSE');
  const replies = responses.filter(({ status }) => status >= 200).map((one) => ({ reply: textOf(one), status: one.status }));
  return [
    ...mailsIn(bytes).map((mail) => mailCall(peer, mail)),
    ...requests.map((request, at) => ({ ...request, peer, body: textOf(request), ...replies[at] })),
  ];
}
