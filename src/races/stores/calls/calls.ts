/** The complete HTTP requests and mails among the bytes of a connection. */
import { jsonRpcOperationOf } from '../../../core/operations/json-rpc.js';
import { requestOperationOf } from '../../../core/operations/request-operation.js';
import { type HttpMessage, httpMessagesIn } from '../../../wire/http.js';
import { decoded } from '../../bodies.js';
import { callRoute, callSource, structured } from '../../sources.js';
import { type Mail, mailsIn } from './mail.js';
import { SMTP } from './protocol.js';

export interface Conversation {
  readonly peer: string;
  readonly sent: Uint8Array[];
  readonly received: Uint8Array[];
  /** How many of its calls precede the trial. */
  earlier: number;
  /** As in `Habits`. */
  readonly namesOperations?: boolean | undefined;
}

export interface Call {
  readonly peer: string;
  readonly method: string;
  readonly path: string;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  /** Its name in AWS, GraphQL or JSON-RPC. */
  readonly operation?: string | undefined;
  /** The body of its response, if one has come. */
  readonly reply?: string | undefined;
  readonly status?: number | undefined;
}

/** Providers take a key as a header, under a name of their own, or as a field of the body. */
export const IDEMPOTENCY_FIELD =
  /idempoten(?:cy|ce)[_-]?(?:key|token)$|^(?:paypal-request-id|MessageDeduplicationId|Client(?:Request)?Token)$/i;

export const sourceOfCall = ({ method, peer, path, operation }: Call): string => callSource(callRoute(method, peer, path, operation));

/** The id of a request in JSON-RPC only pairs it with its response. */
function withoutRpcId(content: unknown): unknown {
  if (jsonRpcOperationOf(content) === undefined) return content;
  const { id: _id, ...rest } = content as Readonly<Record<string, unknown>>;
  return rest;
}

export function contentOfCall({ body, headers, operation }: Call): unknown {
  const content = structured(body, headers.get('content-type'));
  if (operation === undefined) return content;
  return Array.isArray(content) ? content.map(withoutRpcId) : withoutRpcId(content);
}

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

export function callsIn({ peer, sent, received, namesOperations }: Conversation): readonly Call[] {
  const bytes = Buffer.concat(sent);
  const requests = httpMessagesIn(bytes, 'REQUEST').filter(({ isComplete }) => isComplete);
  const responses = httpMessagesIn(Buffer.concat(received), 'RESPONSE');
  const replies = responses.filter(({ status }) => status >= 200).map((one) => ({ reply: textOf(one), status: one.status }));
  const calls = requests.map((request, at): Call => ({ ...request, peer, body: textOf(request), ...replies[at] }));
  return [
    ...mailsIn(bytes).map((mail) => mailCall(peer, mail)),
    ...(namesOperations === true ? calls.map((call) => ({ ...call, operation: requestOperationOf(call)?.name })) : calls),
  ];
}
