/**
 * The HTTP front of a node: agents, actors, health, metrics and a view of the cluster. It calls the runtime as a client would, so what it
 * answers as done is durable. As a service of the node it answers its open requests before the node stops.
 */
import { Server as TlsServer } from 'node:tls';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { AgentService } from '../../agents/agent-service.js';
import { countStalled } from '../../repeats/stalled-operations.js';
import { KelpieError, shuttingDown } from '../../values/errors.js';
import { LocalCaller } from '../../calls/local-caller.js';
import type { NodeAccess, NodeService } from '../../node-service.js';
import { type Clock, type Micros, PortError } from '../../../core/ports.js';
import { CertificateWatch, type CertificateWatchOptions, type Credentials } from '../../../real/certificate-watch.js';
import { trackSockets } from '../../../real/open-sockets.js';
import type { LogTracer } from '../../../real/tracer.js';
import { accessControl } from './access-control.js';
import { actorRoutes } from './actor-routes.js';
import { agentRoutes } from './agent-routes.js';
import { answerTo, internalError, malformedUrl, rejectExpectation, rejectUnreadable } from './errors.js';
import type { FrontAccess, ServingNode } from './front-access.js';
import { jsonBody } from './json-body.js';
import { messageRoutes } from './message-routes.js';
import { Metrics } from './metrics.js';
import { OpenBodies } from './open-bodies.js';
import { operatorRoutes } from './operator-routes.js';
import { onRequestEnd } from './request-end.js';
import type { HttpSettings } from '../../../real/http-settings.js';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Needs no token. */
    isOpen?: true;
    /** Responds even at the limit of open requests. */
    despiteOverload?: true;
    /** Also takes the token as a password. */
    forBrowsers?: true;
  }
}

export interface HttpFrontOptions {
  readonly node: string;
  readonly settings: HttpSettings;
  /** The bearer token that requests must have; undefined for none. */
  readonly token: string | undefined;
  /** Undefined for a front that does not encrypt its connections. */
  readonly tls: Pick<CertificateWatchOptions<Credentials>, 'loaded' | 'read'> | undefined;
  /** Memory for the bodies of open requests. */
  readonly waitingBytesMax: number;
  readonly clock: Clock;
  readonly tracer: LogTracer;
}

/** Time for a client to send its whole request. */
const RECEIVE_MILLIS_MAX = 60_000;
/** Names of actors have up to 256 bytes, and labels of blocks up to 128 characters that are escaped. */
const PARAMETER_MAX = 1_500;
/** Time for the last answers to leave after the node has answered all calls. */
const FLUSH_MICROS: Micros = 1_000_000;

export class HttpFront implements NodeService, FrontAccess {
  readonly name = 'http';
  readonly node: string;
  readonly clock: Clock;
  readonly settings: HttpSettings;
  /** A node outside the cluster is not ready: it may not reach the others, and stops unless one admits it. */
  isMember = false;
  readonly #app: FastifyInstance;
  readonly #tracer: LogTracer;
  readonly #metrics: Metrics;
  readonly #tls: HttpFrontOptions['tls'];
  readonly #destroySockets: () => void;
  #renewals: CertificateWatch<Credentials> | undefined;
  #open = 0;
  #serving: ServingNode | undefined;
  #closed: Promise<void> | undefined;

  constructor({ node, settings, token, tls, waitingBytesMax, clock, tracer }: HttpFrontOptions) {
    this.node = node;
    this.clock = clock;
    this.settings = settings;
    this.#tracer = tracer;
    this.#metrics = new Metrics({
      counters: () => tracer.counters(),
      activeActors: () => this.#serving?.access.dispatcher.activations.length ?? 0,
      collections: () => this.#serving?.access.runtime.emitter.sizes() ?? [],
      isReady: () => this.phase === 'ready',
      stalledOperations: async () => (this.#serving === undefined ? Number.NaN : countStalled(this.#serving.access)),
    });
    const app: FastifyInstance = fastify({
      https: tls === undefined ? null : { ...tls.loaded, requestCert: tls.loaded.ca !== undefined },
      bodyLimit: settings.bodyBytesMax,
      requestTimeout: RECEIVE_MILLIS_MAX,
      routerOptions: { maxParamLength: PARAMETER_MAX },
      // The hook below refuses late requests, in the shape of all other errors.
      return503OnClosing: false,
      frameworkErrors: (error, request, reply) => void this.#fail(error, request, reply),
      clientErrorHandler: rejectUnreadable,
    });
    this.#app = app;
    this.#tls = tls;
    this.#destroySockets = trackSockets(app.server);
    const bodies = new OpenBodies(waitingBytesMax, settings.bodyBytesMax, tracer);
    // Node would reject these two kinds of requests itself, without a body.
    Object.assign(app.server, { requireHostHeader: false });
    app.server.on('checkExpectation', rejectExpectation);
    const checkAccess = accessControl(token, settings.host);
    app.addHook('onRequest', async (request, reply) => {
      this.#count(request, reply);
      if (request.headers.host === undefined && request.raw.httpVersion === '1.1')
        throw new KelpieError('invalid-argument', 'the request has no Host header, which HTTP/1.1 requires; add one');
      const { isOpen, forBrowsers, despiteOverload } = request.routeOptions.config;
      if (isOpen) return;
      checkAccess(request, forBrowsers === true);
      // Node reads such bytes as Latin-1, which would change a label in the path.
      if (/\P{ASCII}/u.test(request.url)) throw malformedUrl();
      if (this.phase === 'stopping') throw shuttingDown(node);
      if (despiteOverload) return;
      const { openRequestsMax } = settings;
      if (this.#open > openRequestsMax) throw new KelpieError('overloaded', `${openRequestsMax} requests are open, which is the limit`);
      bodies.announce(request, reply);
    });
    app.addHook('preValidation', async (request) => bodies.parsed(request, request.body));
    app.removeAllContentTypeParsers();
    app.addContentTypeParser('application/json', { parseAs: 'buffer' }, async ({ headers }: FastifyRequest, body: Buffer) =>
      jsonBody(body, headers['content-type'] ?? ''),
    );
    app.setErrorHandler((error, request, reply) => this.#fail(error, request, reply));
    app.setNotFoundHandler(({ method, url }) => {
      throw new KelpieError('not-found', `there is no ${method} ${url.replace(/\?.*/, '').slice(0, 200)}`);
    });
    agentRoutes(app, this);
    messageRoutes(app, this);
    actorRoutes(app, this);
    operatorRoutes(app, this, this.#metrics);
  }

  get phase(): 'starting' | 'ready' | 'stopping' {
    return this.#closed !== undefined ? 'stopping' : this.#serving === undefined || !this.isMember ? 'starting' : 'ready';
  }

  serving(): ServingNode {
    if (this.#serving === undefined) throw new KelpieError('node-unavailable', `node ${this.node} is starting`);
    return this.#serving;
  }

  /** Errors: PortError `in-use` when the address is taken, `unavailable` when it cannot be used. */
  async open(): Promise<void> {
    const { host, port } = this.settings;
    try {
      await this.#app.listen({ host, port });
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new PortError(code === 'EADDRINUSE' ? 'in-use' : 'unavailable', `http cannot listen at ${host}:${port}: ${message}`);
    }
    const { server } = this.#app;
    if (this.#tls === undefined || !(server instanceof TlsServer)) return;
    const use = (renewed: Credentials): void => server.setSecureContext(renewed);
    this.#renewals = new CertificateWatch({ setting: 'http.tls', ...this.#tls, use, log: this.#tracer.log });
  }

  start(access: NodeAccess): void {
    const caller = new LocalCaller(access);
    this.#serving = { access, caller, agents: new AgentService(caller, this.clock) };
  }

  /** Accepts no more requests, and waits until the open ones are answered. Later the node answers those that take longer. */
  async drain(): Promise<void> {
    await this.#closeWithin(this.#serving?.access.runtime.config.drainMicros ?? 0);
  }

  async stop(): Promise<void> {
    await this.close();
  }

  /** Ends the connections that are still open soon. */
  async close(): Promise<void> {
    await this.#closeWithin(FLUSH_MICROS);
    this.#destroySockets();
    await this.#renewals?.close();
    await this.#closed;
  }

  #closeWithin(micros: Micros): Promise<void> {
    this.#closed ??= this.#app.close();
    const closed = this.#closed;
    return new Promise((resolve, reject) => {
      const timer = this.clock.after(Math.max(1, micros), resolve);
      closed.then(() => {
        timer.cancel();
        resolve();
      }, reject);
    });
  }

  /** Counts the request until its answer has left or its client has gone. */
  #count(request: FastifyRequest, reply: FastifyReply): void {
    const since = this.clock.monotonicMicros();
    this.#open += 1;
    this.#metrics.openRequests(this.#open);
    onRequestEnd(reply, () => {
      this.#open -= 1;
      this.#metrics.openRequests(this.#open);
      // Clients keep connections for later requests, and none will be answered.
      if (this.phase === 'stopping') this.#app.server.closeIdleConnections();
      const { method } = request;
      const route = request.routeOptions.url ?? 'none';
      const status = reply.raw.writableFinished ? String(reply.statusCode) : 'aborted';
      const micros = this.clock.monotonicMicros() - since;
      this.#metrics.requestEnded(method, route, status, micros);
      const event = { type: 'http.request', method, route, status, micros } as const;
      this.#tracer.emit(event);
    });
  }

  #fail(error: unknown, request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const answer = answerTo(error);
    if (answer === undefined)
      this.#tracer.log.error({ err: error }, `HTTP request ${request.method} ${request.routeOptions.url ?? ''} failed`);
    const { status, headers, body } = answer ?? internalError();
    if (status === 401 && request.routeOptions.config.forBrowsers) reply.header('www-authenticate', 'Basic realm="kelpie"');
    else reply.headers(headers);
    return reply.code(status).send(body);
  }
}
