/** Stands between the clients and fauxqs: it gives each request one form, refuses what is not supported, and applies the faults. */
import type http from 'node:http';
import { buffer } from 'node:stream/consumers';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import type { HttpRequest } from '../../core/operations/request.js';
import type { NodeId } from '../../core/ports.js';
import { peerOf } from '../../node/net/addresses.js';
import type { Account } from './account.js';
import { chosenHeadersOf, failedConditionOf } from './conditions.js';
import { Deliveries, type ReceiveInput } from './deliveries.js';
import { type AwsError, EXPIRED, type ErrorResponse, internalError, responseOf, throttled } from './errors.js';
import { type App, type AppReply, type AppRequest, fauxqs } from './fauxqs.js';
import { correctListing } from './listing.js';
import { nameIn } from './options.js';
import { type AwsRequest, awsRequestOf, RESOURCES, serviceOf } from './request.js';
import { handleSetting, isOfTags, taggerOf } from './settings.js';
import { hasExpired, remedyFor, unsupportedIn } from './support.js';

interface Exchange {
  /** What it asks for, as far as that is known without its body. */
  readonly byHead: AwsRequest;
  /** As the client has sent it. */
  readonly sent: HttpRequest;
  readonly client: NodeId;
  /** Once its body has come. */
  readonly asked?: AwsRequest;
  readonly addTags?: (() => void) | undefined;
}

/** With these, a program asks whether something exists, or makes sure that it does or does not. */
const PROBES = /^(?:HeadBucket|GetQueueUrl|(?:Create|Delete)(?:Bucket|Queue|Topic))$/;
const NOT_JSON: AwsError = { status: 400, code: 'SerializationException', message: 'The body is not a JSON object' };

function sentIn({ method = '', url = '', headers }: http.IncomingMessage): HttpRequest {
  return { method, path: url, headers: new Map(Object.entries(headers).map(([name, value]) => [name, String(value)])), body: '' };
}

function objectIn(json: string): object | undefined {
  try {
    return Object(JSON.parse(json)) as object;
  } catch {
    return undefined;
  }
}

const errorFor = (error: AwsError, sent: HttpRequest): ErrorResponse =>
  responseOf(error, serviceOf(sent), sent.headers.has('x-amz-target'));

export class Front {
  readonly #account: Account;
  readonly #process: RunningProcess;
  readonly #app: App;
  readonly #deliveries: Deliveries;
  readonly #exchanges = new Attached<http.IncomingMessage, Exchange>();

  constructor(account: Account, process: RunningProcess) {
    this.#account = account;
    this.#process = process;
    this.#deliveries = new Deliveries(account, process);
    this.#app = fauxqs().buildApp({ logger: false, defaultRegion: account.region, stores: account.stores });
    // Those of fauxqs limit the size of an object, and parse one that looks like a request of SQS or SNS.
    this.#app.removeAllContentTypeParsers();
    this.#app.addContentTypeParser('*', async (_request, body) => buffer(body));
    this.#app.addHook('preHandler', async (request, reply) => this.#beforeHandler(request, reply));
    this.#app.addHook('onSend', async (request, reply, payload) => this.#beforeResponse(request, reply, payload));
  }

  async ready(): Promise<void> {
    await this.#app.ready();
  }

  /** fauxqs gets the bucket in the path, and nothing that names another host or region. */
  handle(request: http.IncomingMessage, response: http.ServerResponse): void {
    const sent = sentIn(request);
    const byHead = awsRequestOf(sent, this.#account.host);
    this.#exchanges.set(request, { sent, byHead, client: peerOf(this.#process, request.socket) });
    const { service, resource, key } = byHead;
    request.url = service === 's3' ? `/${resource}${key && `/${key}`}${/\?.*/s.exec(sent.path)?.[0] ?? ''}` : '/';
    // It takes what precedes a dot for a bucket, and puts the host into the URLs of queues.
    request.headers.host = service === 's3' ? this.#account.host.replaceAll('.', '-') : this.#account.host;
    delete request.headers.authorization;
    this.#app.routing(request, response);
  }

  async #beforeHandler(request: AppRequest, reply: AppReply): Promise<AppReply | undefined> {
    const { sent: head, byHead, client } = this.#exchanges.get(request.raw) as Exchange; // `handle` has set it
    const isUpload = byHead.service === 's3' && !isOfTags(byHead);
    const sent = isUpload ? head : { ...head, body: (request.body as Buffer | undefined)?.toString() ?? '' };
    const asked = isUpload ? byHead : awsRequestOf(sent, this.#account.host);
    const fail = (error: AwsError): AppReply => {
      const { status, headers, body } = errorFor(error, sent);
      return reply.status(status).headers(headers).send(body);
    };
    if (!this.#process.step('operation', asked.name)) return reply;
    if (hasExpired(sent)) return fail(EXPIRED);
    if (this.#isFailed('request', asked, client)) return fail(throttled(asked.service));

    this.#exchanges.set(request.raw, { sent, byHead, client, asked, addTags: taggerOf(asked, sent, this.#account) });
    const own = handleSetting(asked, sent, this.#account);
    if (own !== undefined) return typeof own === 'string' ? reply.send(own) : fail(own);
    const unsupported = unsupportedIn(asked, sent);
    if (unsupported !== undefined) return fail(this.#refusalOf(unsupported, asked));
    if (asked.service === 's3') {
      const failed = failedConditionOf(asked, sent, (request.body as Buffer | undefined) ?? Buffer.alloc(0), this.#account);
      return failed && fail(failed);
    }
    request.body = asked.service === 'sqs' ? objectIn(sent.body) : this.#fieldsIn(sent.body);
    if (request.body === undefined) return fail(NOT_JSON);
    const hasLeft =
      asked.name === 'ReceiveMessage' && !(await this.#deliveries.untilReady(request.body as ReceiveInput, request.raw.socket, client));
    return hasLeft ? reply.send('') : undefined;
  }

  #beforeResponse(request: AppRequest, reply: AppReply, payload: unknown): unknown {
    const { sent, client, asked, addTags } = this.#exchanges.get(request.raw) as Exchange; // `handle` has set it
    if (asked === undefined) return payload;
    const replaced = (error: AwsError): string => {
      const { status, headers, body } = errorFor(error, sent);
      reply.status(status).headers(headers);
      return body;
    };
    if (reply.statusCode >= 400) {
      this.#noteIfMissing(asked);
      const isUnknown = typeof payload === 'string' && payload.includes('Unknown action: ');
      return isUnknown ? replaced(this.#refusalOf(`${asked.name} of ${asked.service.toUpperCase()}`, asked)) : payload;
    }
    addTags?.();
    reply.headers(chosenHeadersOf(sent));
    // A message that was received may have moved to another queue, or be due earlier than the others.
    if (!asked.isRead || asked.name === 'ReceiveMessage') this.#account.changed();
    if (asked.isRead) return correctListing(asked, sent, payload);
    return this.#isFailed('written', asked, client) ? replaced(internalError(asked.service)) : payload;
  }

  #fieldsIn(form: string): object {
    const fields = Object.fromEntries(new URLSearchParams(form));
    const topic = fields['TopicArn'];
    return topic === undefined ? fields : { ...fields, TopicArn: this.#account.arnOf('sns', nameIn(topic)) };
  }

  #isFailed(moment: 'request' | 'written', { name }: AwsRequest, client: NodeId): boolean {
    if (this.#process.judgeAws(client, moment) === undefined) return false;
    const outcome = moment === 'request' ? 'throttled' : 'done, but fails with 500';
    this.#process.platform.tracer.emit({ type: 'service', service: this.#account.host, operation: name, outcome });
    return true;
  }

  /** A consumer that logs its errors and polls again would otherwise pass without any work. */
  #noteIfMissing({ service, name, resource }: AwsRequest): void {
    const kind = RESOURCES[service];
    if (kind === undefined || resource === '' || PROBES.test(name) || this.#account.namesOf(kind).includes(resource)) return;
    this.#process.caveat({
      id: `aws/missing/${kind}/${resource}`,
      text: `A program used the ${kind} '${resource}', which did not exist. Unless it creates that itself, add it: aws({ ${kind}s: ['${resource}'] }).`,
    });
  }

  #refusalOf(what: string, asked: AwsRequest): AwsError {
    const message = `aws() cannot simulate ${what}; ${remedyFor(asked)}`;
    this.#process.caveat({
      id: `refused/aws/${what}`,
      text: `A program used ${what}, which aws() cannot simulate, and got an error. If it needs that: ${remedyFor(asked)}.`,
    });
    return { status: 400, code: 'NotImplemented', message };
  }
}
